// @test tier=fast long

import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { test } from 'node:test'
import { HOSTILE } from '../../cluster/catalog/random.ts'
import { fuzzRuns } from '../../support/fuzz.ts'
import { createRandom } from '../../support/random.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { sendRequest } from './http-request.ts'

const PATHS = ['/v1/members', '/v1/services', '/v1/events', '/v1/queries', '/v1/stream', '/v1/node']
const URL_FRAGMENTS = [
  '/',
  '?',
  '&',
  '=',
  '%',
  '%00',
  '%2f',
  '..',
  'watch',
  'wait',
  'role',
  'since',
  'é',
  '#',
]
const VALUES = [null, true, 0, -1, 1.5, '', 'x', [], {}, [[]], { '': '' }, 'a'.repeat(600)]
const FIELDS = ['name', 'payload', 'payload_base64', 'filter', 'timeout_ms', '__proto__', 'nodes']

test('random requests all get a response, and none an internal error', async () => {
  const { below, pick, times } = createRandom(4)
  const node = createFakeNode()
  await using served = await startServer(node)
  const value = (): unknown =>
    below(4) === 0
      ? Object.fromEntries(times(4, () => [pick(FIELDS), pick(VALUES)]))
      : pick<unknown>([...VALUES, ...HOSTILE])
  for (let iteration = 0; iteration < fuzzRuns(4_000); iteration++) {
    const path = `${pick(PATHS)}${times(6, () => pick([...URL_FRAGMENTS, ...HOSTILE.map((text) => encodeURIComponent(Buffer.from(text).toString()))])).join('')}`
    const body = Object.fromEntries(times(4, () => [pick(FIELDS), value()]))
    const request =
      below(2) === 0
        ? { method: pick(['GET', 'HEAD', 'PUT', 'POST']) }
        : { method: 'POST', body: below(9) === 0 ? value() : { name: 'x', ...body } }
    const isStream = path.startsWith('/v1/stream') || path.includes('watch')
    if (isStream && request.method === 'GET') continue
    const url = pick([path, pick(PATHS)])
    if (url === '/v1/stream' && request.method === 'GET') continue
    const { status } = await sendRequest(served, encodeURI(url).replaceAll('%25', '%'), request)
    assert.ok(status < 500 || status === 503, `${request.method} ${url}: ${status}`)
  }
  for (const { filter } of node.receivedQueries) {
    const { nodes, role, tags } = filter ?? {}
    assert.ok(filter === undefined || Object.keys(filter).length > 0)
    assert.ok(nodes === undefined || (nodes.length > 0 && nodes.every((name) => name !== '')))
    assert.ok(role !== '')
    assert.ok(tags === undefined || Object.keys(tags).length > 0)
  }
})

test('connections with random bytes are answered or closed, and the next client is served', async () => {
  const { below, pick, times } = createRandom(5)
  const parts = [
    'GET ',
    'POST ',
    '/v1/node',
    ' HTTP/1.1\r\n',
    'Host: x\r\n',
    '\r\n',
    '\0',
    'é',
    ': ',
  ]
  await using served = await startServer(createFakeNode())
  const send = (): Promise<void> =>
    new Promise((resolve) => {
      const socket = connect({ path: served.socketPath })
      const text = times(12, () => pick([...parts, String.fromCharCode(below(256))])).join('')
      socket.on('error', () => {})
      socket.on('close', () => resolve())
      socket.resume()
      socket.end(Buffer.from(text, 'latin1'))
    })
  for (let iteration = 0; iteration < fuzzRuns(2_000) / 20; iteration++)
    await Promise.all(Array.from({ length: 20 }, send))
  assert.equal((await sendRequest(served, '/healthz')).status, 200)
  assert.deepEqual(
    served.log.lines.filter(({ level }) => level === 'error'),
    [],
  )
})
