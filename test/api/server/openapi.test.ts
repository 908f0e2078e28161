import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { get, sendRequest } from './http-request.ts'
import { CASES } from './sample-requests.ts'

type Operation = {
  operationId: string
  responses: Record<string, { content?: Record<string, { schema: object }> }>
  requestBody?: { content: Record<string, { schema: object }> }
  parameters: { name: string; in: string; schema: { pattern?: string } }[]
}

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/

const createPopulatedNode = () => {
  const node = createFakeNode()
  node.bodies.set('d'.repeat(43), Buffer.from('"bytes"'))
  const members = [{ id: 'a.1', name: 'a', role: 'r', addr: '10.0.0.1', status: 'alive' as const }]
  node.addEvent()
  node.addEvent({ type: 'member-join', members, more_members: 3 })
  const handled = [{ handler: 'x.sh', outcome: 'failed' as const, ms: 1.5, error: 'exit 1' }]
  node.addEvent({ payload_bytes: 7, payload_digest: 'd'.repeat(43) })
  node.addEvent({ type: 'query', payload_base64: '/w==', origin: 'web-1', via: 'http', handled })
  node.stubs.answers = async function* () {
    yield { type: 'answer', id: 'a.1', name: 'a', payload: Buffer.from('3') }
    yield { type: 'answer', id: 'b.1', name: 'b', payload: Buffer.from([0xff]) }
    yield { type: 'end', answered: 2, none: 1, silent: [{ id: 'c.1', name: 'c' }] }
  }
  return node
}

const loadDocument = async (server: { socketPath: string }) => {
  const document = await get(server, '/v1/openapi.json')
  const ajv = new Ajv2020({ strict: false, formats: { 'date-time': TIME } })
  ajv.addSchema(document, 'api')
  const check = (pointer: string[], value: unknown): void => {
    const path = pointer.map((part) => part.replaceAll('~', '~0').replaceAll('/', '~1')).join('/')
    const validate = ajv.compile({ $ref: `api#/${path}` })
    assert.ok(validate(value), `${path}: ${ajv.errorsText(validate.errors)}`)
  }
  return { paths: document.paths as Record<string, Record<string, Operation>>, check, document }
}

describe('the OpenAPI document', () => {
  test('is version 3.1, and every operation except the stream has a test case', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths, document } = await loadDocument(served)
    assert.equal(document.openapi, '3.1.0')
    // The URL is relative because the port is configurable.
    assert.deepEqual(document.servers, [{ url: '/' }])
    const names = Object.values(paths).flatMap((path) =>
      Object.values(path).map(({ operationId }) => operationId),
    )
    assert.deepEqual(names.sort(), [...Object.keys(CASES), 'get_stream'].sort())
  })

  test('matches the real requests and responses', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths, check } = await loadDocument(served)
    for (const [path, methods] of Object.entries(paths)) {
      for (const [method, operation] of Object.entries(methods)) {
        for (const testCase of CASES[operation.operationId] ?? []) {
          const { status = 200, type = 'application/json', request = {} } = testCase
          const actual = await sendRequest(served, testCase.path, {
            method: method.toUpperCase(),
            ...request,
          })
          assert.equal(actual.status, status, `${method} ${testCase.path}: ${actual.text}`)
          const response = operation.responses[status]
          assert.ok(response, `${path}: ${status} is not described`)
          const responsePointer = [
            'paths',
            path,
            method,
            'responses',
            `${status}`,
            'content',
            type,
            'schema',
          ]
          if (request.body !== undefined) {
            const requestPointer = [
              'paths',
              path,
              method,
              'requestBody',
              'content',
              'application/json',
              'schema',
            ]
            check(requestPointer, request.body)
          }
          if (status === 202 || status === 204) {
            assert.equal(actual.text, '')
            continue
          }
          assert.equal(actual.headers['content-type']?.split(';')[0], type)
          if (type === 'text/plain') check(responsePointer, actual.text)
          else if (type === 'application/x-ndjson') {
            const lines = actual.text.trimEnd().split('\n')
            assert.ok(lines.length > 0)
            for (const line of lines) check(responsePointer, JSON.parse(line))
          } else check(responsePointer, JSON.parse(actual.text))
        }
      }
    }
  })

  test('documents 304 for exactly the operations that have an ETag', async () => {
    await using served = await startServer(createPopulatedNode())
    const { paths } = await loadDocument(served)
    for (const [path, { get: operation }] of Object.entries(paths)) {
      if (!operation || path === '/v1/stream' || path.includes('{')) continue
      const { etag } = (await sendRequest(served, path)).headers
      assert.equal(etag !== undefined, operation.responses[304] !== undefined, path)
      if (etag === undefined) continue
      const again = await sendRequest(served, path, { headers: { 'if-none-match': etag } })
      assert.deepEqual([again.status, again.text], [304, ''], path)
    }
  })

  test('matches a log stream that fails midway', async () => {
    const node = createPopulatedNode()
    node.stubs.lines = async function* () {
      yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line: 'hello' }
      throw new DockerError('timeout', 'no answer')
    }
    await using served = await startServer(node)
    const { check } = await loadDocument(served)
    const { text } = await sendRequest(served, '/v1/children/db/logs')
    const lines = text.trimEnd().split('\n')
    assert.equal(lines.length, 2)
    for (const line of lines) check(['components', 'schemas', 'LogLine'], JSON.parse(line))
  })

  test('matches a joining node with a waiting child and a stale catalog', async () => {
    const node = createPopulatedNode()
    await using served = await startServer(node)
    const { check } = await loadDocument(served)
    node.catalog.markStale()
    const { service_ip: _, children, ...rest } = node.api.node.status()
    const waiting = { ...children[0]!, state: 'waiting' as const, waiting_for: ['role db'] }
    node.updateStatus({ ...rest, phase: 'joining', children: [waiting] })
    await eventually(async () => {
      const schema = (name: string) => ['components', 'schemas', name]
      check(schema('Node'), await get(served, '/v1/node'))
      check(schema('Members'), await get(served, '/v1/members'))
      const ready = await sendRequest(served, '/readyz')
      assert.equal(ready.status, 503)
      check(schema('Problem'), JSON.parse(ready.text))
      assert.match(ready.text, /the node is joining; not running: web/)
    })
  })
})
