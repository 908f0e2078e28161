import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { PeerError } from '../../../src/cluster/rpc/errors.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { get, getErrorCode, openRequest, sendRequest } from './http-request.ts'

const REMOTE_ID = 'web-2.000002'

describe('a request for another node', () => {
  test('is forwarded unchanged, by node name or id, and the response is passed back', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const { status, headers, text } = await sendRequest(served, '/v1/nodes/web-2/children')
    assert.deepEqual([status, text], [200, '{"from":"remote"}'])
    assert.equal(headers['content-type'], 'application/json')
    assert.equal(headers['x-secret'], undefined)
    await get(served, `/v1/nodes/${REMOTE_ID}/children/my%20db/logs?tail=3`)
    await get(served, `/v1/nodes/${REMOTE_ID}/services?role=my%20role`)
    assert.deepEqual(node.forwarded, [
      `${REMOTE_ID} /v1/children`,
      `${REMOTE_ID} /v1/children/my%20db/logs?tail=3`,
      `${REMOTE_ID} /v1/services?role=my%20role`,
    ])
  })

  test('carries only the allowed headers', async () => {
    const node = createFakeNode()
    let received: object | undefined
    node.stubs.peer = async (_member, { headers, timeoutMs }) => {
      received = { ...headers, timeoutMs }
      return { status: 304, headers: { etag: '"x"' }, body: (async function* () {})() }
    }
    await using served = await startServer(node)
    const clientHeaders = {
      accept: 'text/plain',
      'if-none-match': '"x"',
      cookie: 'a=b',
      'x-more': '1',
    }
    const { status, headers, text } = await sendRequest(served, '/v1/nodes/web-2/node', {
      headers: clientHeaders,
    })
    assert.deepEqual([status, headers['etag'], text], [304, '"x"', ''])
    const forwardedMarker = { 'x-serfnode-handed-on': '1' }
    const expectedHeaders = { accept: 'text/plain', 'if-none-match': '"x"', ...forwardedMarker }
    assert.deepEqual(received, { ...expectedHeaders, timeoutMs: 10_000 })
    await sendRequest(served, '/v1/nodes/web-2/node?watch=abc&wait=5m')
    assert.equal((received as { timeoutMs: number }).timeoutMs, 310_000)
  })

  test('is served locally when it names this node', async () => {
    const node = createFakeNode()
    const self = { name: 'web-1.0000a1', tags: { name: 'own' } }
    node.catalog.apply([listedMember(1), listedMember(2), listedMember(161, self)])
    await using served = await startServer(node)
    assert.equal((await get(served, '/v1/nodes/own/node')).id, 'web-1.0000a1')
    assert.equal((await get(served, '/v1/nodes/web-1.0000a1/children/db')).name, 'db')
    assert.deepEqual(node.forwarded, [])
  })

  test('streams the response, and ends when the client disconnects', async () => {
    const node = createFakeNode()
    let ended = false
    node.stubs.peer = async (_member, { signal }) => ({
      status: 200,
      headers: { 'content-type': 'text/event-stream' },
      body: (async function* () {
        try {
          yield Buffer.from(': first\n\n')
          await new Promise((resolve) => signal.addEventListener('abort', resolve))
        } finally {
          ended = true
        }
      })(),
    })
    await using served = await startServer(node)
    const response = await openRequest(served, '/v1/nodes/web-2/stream')
    // Leaving the loop closes the connection.
    for await (const first of response) {
      assert.equal(`${first}`, ': first\n\n')
      break
    }
    await eventually(() => assert.equal(ended, true))
  })

  for (const path of ['events/x', 'keys/rotate', 'nodes/web-1/node', '', '../metrics', 'epoch']) {
    test(`is refused for a path that is not readable here: ${path}`, async () => {
      const node = createFakeNode()
      await using served = await startServer(node)
      assert.match(await getErrorCode(served, `/v1/nodes/web-2/${path}`), /^40[45] /)
      assert.deepEqual(node.forwarded, [])
    })
  }

  test('is refused with an invalid query or another method', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    assert.equal(await getErrorCode(served, '/v1/nodes/web-2/node?x=1'), '400 query')
    const emit = { method: 'POST', body: { name: 'deploy' } }
    assert.equal(await getErrorCode(served, '/v1/nodes/web-2/events', emit), '405 method')
    assert.deepEqual(node.forwarded, [])
  })

  test('is refused as too early while the members are not known', async () => {
    const node = createFakeNode()
    const empty = { ...node.catalog.snapshot(), version: 0, members: [] }
    node.catalog.snapshot = () => empty
    await using served = await startServer(node)
    assert.equal(await getErrorCode(served, '/v1/nodes/web-2/node'), '503 not-known')
  })

  test('prefers the live member of a name, and is refused if two are alive', async () => {
    const node = createFakeNode()
    const named = (number: number, status: 'alive' | 'failed') =>
      listedMember(number, { status, tags: { name: 'db' } })
    node.catalog.apply([named(7, 'failed'), named(8, 'alive'), named(9, 'failed')])
    await using served = await startServer(node)
    await get(served, '/v1/nodes/db/node')
    assert.deepEqual(node.forwarded, ['web-8.000008 /v1/node'])
    node.catalog.apply([named(7, 'failed'), named(9, 'failed')])
    await get(served, '/v1/nodes/db/node')
    assert.equal(node.forwarded[1], 'web-9.000009 /v1/node')
    node.catalog.apply([named(7, 'alive'), named(8, 'alive')])
    assert.equal(await getErrorCode(served, '/v1/nodes/db/node'), '409 ambiguous')
    assert.equal(await getErrorCode(served, '/v1/nodes/nobody/node'), '404 no-route')
  })

  for (const [code, status] of [
    ['peer-none', 404],
    ['peer-unreachable', 502],
    ['peer-timeout', 504],
    ['peer-key', 502],
    ['peer-other', 502],
    ['peer-answer', 502],
  ] as const) {
    test(`reports why the node cannot be reached: ${code}`, async () => {
      const node = createFakeNode()
      node.stubs.peer = async () => {
        throw new PeerError(code, 'ask web-2: the reason')
      }
      await using served = await startServer(node)
      const { status: actualStatus, text } = await sendRequest(served, '/v1/nodes/web-2/node')
      assert.equal(actualStatus, status)
      assert.deepEqual(
        [JSON.parse(text).code, JSON.parse(text).detail],
        [code, 'ask web-2: the reason'],
      )
    })
  }
})

describe('other nodes', () => {
  test('can read, but cannot emit events, control children or forward requests', async () => {
    const node = createFakeNode()
    await using served = await startServer(node, [], { right: 'peer' })
    for (const path of [
      '/healthz',
      '/v1/node',
      '/v1/members',
      '/v1/children/db/logs',
      '/v1/logs',
    ]) {
      const { status, headers } = await sendRequest(served, path)
      assert.equal(status, 200, path)
      assert.equal(headers['x-serfnode-member'], 'web-1.0000a1', path)
    }
    const post = (path: string, body?: object) =>
      getErrorCode(served, path, { method: 'POST', ...(body && { body }) })
    assert.equal(await post('/v1/events', { name: 'x' }), '403 forbidden')
    assert.equal(await post('/v1/queries', { name: 'x' }), '403 forbidden')
    assert.equal(await post('/v1/children/db/stop'), '403 forbidden')
    assert.equal(await getErrorCode(served, '/v1/nodes/web-2/node'), '403 forbidden')
    assert.deepEqual([node.emitted, node.actions, node.forwarded], [[], [], []])
  })

  test('get only the routes that gossip needs when the API is off, and a reason for the rest', async () => {
    const node = createFakeNode()
    node.bodies.set('a'.repeat(43), Buffer.from('large'))
    await using served = await startServer(node, [], { right: 'gossip' })
    for (const path of ['/healthz', '/v1/keys', `/v1/bodies/${'a'.repeat(43)}`]) {
      const { status, headers } = await sendRequest(served, path)
      assert.deepEqual([status, headers['x-serfnode-member']], [200, 'web-1.0000a1'], path)
    }
    for (const path of ['/v1/node', '/v1/logs', '/v1/events', '/v1/stream', '/metrics']) {
      const { status, text } = await sendRequest(served, path)
      const { code, detail } = JSON.parse(text)
      assert.deepEqual([status, code], [403, 'forbidden'], path)
      assert.match(detail, /SERFNODE_API=off/)
    }
    const post = { method: 'POST', body: { name: 'x' } }
    assert.equal(await getErrorCode(served, '/v1/events', post), '403 forbidden')
  })

  test('fetch the payload of a large event', async () => {
    const node = createFakeNode()
    const digest = 'a'.repeat(43)
    node.bodies.set(digest, Buffer.from([0, 255, 10]))
    await using served = await startServer(node, [], { right: 'peer' })
    const response = await openRequest(served, `/v1/bodies/${digest}`)
    assert.equal(response.headers['content-type'], 'application/octet-stream')
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk)
    assert.deepEqual([...Buffer.concat(chunks)], [0, 255, 10])
    assert.equal(await getErrorCode(served, `/v1/bodies/${'b'.repeat(43)}`), '404 not-found')
  })
})

describe('a large event', () => {
  test('may have a payload of 1 MB, but no more', async () => {
    const node = createFakeNode()
    await using served = await startServer(node)
    const payload_base64 = Buffer.alloc(1_000_000, 1).toString('base64')
    const post = (body: object) => sendRequest(served, '/v1/events', { method: 'POST', body })
    assert.equal((await post({ name: 'deploy', payload_base64 })).status, 202)
    assert.equal(node.emitted[0]?.payload.length, 1_000_000)
    assert.equal((await post({ name: 'deploy', payload: 'x'.repeat(1_500_000) })).status, 413)
  })
})
