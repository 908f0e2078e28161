import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { EventError } from '../../../src/events/bus/errors.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { getErrorCode, sendRequest, type TestRequest } from './http-request.ts'

const json = (body: unknown): TestRequest => ({ method: 'POST', body })

describe('bad input', () => {
  const node = createFakeNode()
  let served: Awaited<ReturnType<typeof startServer>>
  before(async () => {
    served = await startServer(node)
  })
  after(() => served[Symbol.asyncDispose]())
  beforeEach(() => {
    node.emitted.length = 0
    node.receivedQueries.length = 0
  })

  const BODIES: Record<string, unknown> = {
    'an array': [],
    null: null,
    'a string': 'deploy',
    'no name': {},
    'an empty name': { name: '' },
    'a number as name': { name: 1 },
    'an unknown field': { name: 'x', payloud: 'y' },
    'both payloads': { name: 'x', payload: 'a', payload_base64: 'YQ==' },
    'invalid base64': { name: 'x', payload_base64: '%%' },
    'base64 that is not a string': { name: 'x', payload_base64: 1 },
  }
  for (const [description, body] of Object.entries(BODIES)) {
    test(`an event or query with ${description} is refused`, async () => {
      assert.equal(await getErrorCode(served, '/v1/events', json(body)), '400 json')
      assert.equal(await getErrorCode(served, '/v1/queries', json(body)), '400 json')
      assert.equal(node.emitted.length + node.receivedQueries.length, 0)
    })
  }

  for (const filter of [
    {},
    null,
    [],
    '',
    'web',
    { role: '' },
    { role: 1 },
    { nodes: [] },
    { nodes: [''] },
    { nodes: 'web' },
    { nodes: ['a\nb'] },
    { tags: {} },
    { tags: [] },
    { tags: { role: '' } },
    { tags: { '': 'x' } },
    { tags: { role: 1 } },
    { tags: { role: 'a\nb' } },
    { rolle: 'web' },
    { role: 'web', tags: {} },
    { nodes: Array(101).fill('a') },
  ]) {
    test(`an empty or invalid filter is never sent: ${JSON.stringify(filter).slice(0, 40)}`, async () => {
      const refused = await getErrorCode(served, '/v1/queries', json({ name: 'load', filter }))
      assert.equal(refused, '400 json')
      assert.equal(node.receivedQueries.length, 0)
    })
  }

  test('a valid query is passed on unchanged', async () => {
    const filter = { nodes: ['web-1', 'é b'], role: 'my role', tags: { 'my zone': 'a b' } }
    const body = { name: 'load', payload: { v: 1 }, filter, timeout_ms: 500 }
    assert.equal((await sendRequest(served, '/v1/queries', json(body))).status, 200)
    const [{ signal: _, payload, ...rest } = { signal: undefined, payload: undefined }] =
      node.receivedQueries
    assert.deepEqual(rest, { name: 'load', filter, timeoutMs: 500 })
    assert.equal(Buffer.from(payload ?? []).toString(), '{"v":1}')
  })

  test('a filter keeps tags whose names are special in JavaScript', async () => {
    const raw = '{"name":"load","filter":{"tags":{"constructor":"a","__proto__":"b"}}}'
    const headers = { 'content-type': 'application/json' }
    await sendRequest(served, '/v1/queries', { method: 'POST', raw, headers })
    assert.deepEqual(Object.keys(node.receivedQueries[0]?.filter?.tags ?? {}), [
      'constructor',
      '__proto__',
    ])
  })

  for (const [path, body, code, detail] of [
    ['/v1/events', {}, 'json', 'name is missing'],
    ['/v1/queries', { name: 'x', timeout_ms: 1 }, 'json', 'timeout_ms: expected >=50'],
    ['/v1/queries', { name: 'x', filter: { a: 1 } }, 'json', 'unknown field "filter.a"'],
    [
      '/v1/projects/shop/up',
      { servics: {} },
      'json',
      'unknown field "servics"; expected services, recreate, rollback, handlers, alerts, ingress, user, git, removed',
    ],
    ['/v1/projects/shop/up', {}, 'payload', 'services is missing'],
    [
      '/v1/projects/shop/scale',
      { replicas: { web: 1.5 } },
      'payload',
      'replicas.web: expected integer',
    ],
    [
      '/v1/hosts/h1',
      [],
      'json',
      'expected an object with drained, allow_outage, labels, forget, leaving, identity',
    ],
    ['/v1/hosts/h1', { drained: 'yes' }, 'payload', 'drained: expected boolean'],
    ['/v1/kv', { key: 'a', value: 1 }, 'payload', 'value: expected string'],
  ] as const) {
    test(`${path} explains an invalid body: ${detail}`, async () => {
      const { status, text } = await sendRequest(served, path, json(body))
      const problem = JSON.parse(text)
      assert.deepEqual([status, problem.code, problem.detail], [400, code, detail])
      assert.deepEqual(node.actions, [])
    })
  }

  for (const timeout_ms of [0, 49, 60_001, 1.5, '500', null]) {
    test(`a timeout of ${JSON.stringify(timeout_ms)} is refused`, async () => {
      const refused = await getErrorCode(served, '/v1/queries', json({ name: 'load', timeout_ms }))
      assert.equal(refused, '400 json')
    })
  }

  test('a body that is not JSON, has another content type, or is too large is refused', async () => {
    const type = { 'content-type': 'application/json' }
    const post = (raw: string | Buffer, headers: Record<string, string> = type) =>
      getErrorCode(served, '/v1/events', { method: 'POST', raw, headers })
    assert.equal(await post('{"name":'), '400 json')
    assert.equal(await post(''), '400 json')
    assert.equal(await post('{"name":"x"}', {}), '415 media-type')
    assert.equal(await post('name=x', { 'content-type': 'text/plain' }), '415 media-type')
    assert.equal(await post(`"${'x'.repeat(1_600_000)}"`), '413 body-size')
    const deep = `${'['.repeat(30_000)}${']'.repeat(30_000)}`
    assert.equal(await post(deep), '400 json')
    assert.equal(await post(`{"name":"x","payload":${deep}}`), '400 json')
    assert.equal(await getErrorCode(served, '/v1/node', { raw: '{}', headers: type }), '400 json')
    assert.equal((await sendRequest(served, '/v1/events', json({ name: 'x' }))).status, 202)
  })

  test('unknown, repeated or malformed parameters are refused', async () => {
    for (const query of [
      'rolle=web',
      'role=a&role=b',
      'role=',
      'wait=30s',
      'watch=a&wait=30',
      'watch=a&wait=6m',
      'watch=a%20b',
      'role=%00',
      '__proto__=1',
      'role=%C3%A4',
    ]) {
      assert.equal(await getErrorCode(served, `/v1/services?${query}`), '400 query', query)
    }
    for (const query of ['since=-1', 'since=x', 'limit=10000', 'since=1&watch=a.e1']) {
      assert.equal(await getErrorCode(served, `/v1/events?${query}`), '400 query', query)
    }
    assert.equal(await getErrorCode(served, '/v1/children/web/logs?tail=99999'), '400 query')
    assert.equal(await getErrorCode(served, '/v1/stream?topics=all'), '400 query')
  })

  test('unknown, malformed or overlong paths are refused', async () => {
    for (const path of [
      '/',
      '/v1',
      '/v1/members/',
      '//v1/members',
      '/v1/children/%ff/logs',
      '/v1/children//logs',
      '/v1/children/nobody',
      '/v1/children/..%2f..%2fetc/logs',
      '/v1/children/__proto__',
    ]) {
      assert.equal(await getErrorCode(served, path), '404 no-route', path)
    }
    assert.equal(await getErrorCode(served, `/v1/${'x'.repeat(2_100)}`), '414 url-size')
  })

  test('an error from a lower layer keeps its code and gets the matching status', async () => {
    const rate = new EventError('rate', 'too many', {
      retryable: true,
      facts: { retry_after_ms: 1_100 },
    })
    for (const [failure, expected] of [
      [rate, '429 rate'],
      [new EventError('payload-size', 'too much'), '413 payload-size'],
      [new EventError('name', 'no name'), '400 name'],
      [new DockerError('timeout', 'no answer'), '504 timeout'],
      [new DockerError('unreachable', 'no engine'), '503 unreachable'],
      [new DockerError('conflict', 'paused'), '409 conflict'],
      [new Error('a defect of /run/secret'), '500 internal'],
    ] as const) {
      node.stubs.raise = () => failure
      assert.equal(await getErrorCode(served, '/v1/events', json({ name: 'x' })), expected)
      if (failure !== rate) continue
      const { headers } = await sendRequest(served, '/v1/events', json({ name: 'x' }))
      assert.equal(headers['retry-after'], '2')
    }
    const { text } = await sendRequest(served, '/v1/events', json({ name: 'x' }))
    assert.doesNotMatch(text, /secret/)
    node.stubs.raise = () => undefined
  })
})
