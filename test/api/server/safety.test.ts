import assert from 'node:assert/strict'
import { existsSync, statSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { freePort } from '../../support/free-port.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { getErrorCode, type ServerAddress, sendRequest, type TestResponse } from './http-request.ts'

const TOKEN = 'a-token-of-many-letters'

/** The headers that a browser sends from a page at `origin`. */
const fromPage = (origin: string) => ({ origin, 'sec-fetch-site': 'cross-site' })

describe('the request guard', () => {
  let served: Awaited<ReturnType<typeof startServer>>
  let socket: ServerAddress
  let open: { port: number }
  let guarded: { port: number }
  let readOnly: { port: number }
  const node = createFakeNode()

  before(async () => {
    const ports = [await freePort(), await freePort(), await freePort()] as const
    const onPort = (port: number) => ({ address: { host: '127.0.0.1', port } })
    served = await startServer(node, [
      { ...onPort(ports[0]), right: 'events', hosts: ['node1.example.org'] },
      { ...onPort(ports[1]), right: 'control', hosts: [], token: TOKEN },
      { ...onPort(ports[2]), right: 'read', hosts: [] },
    ])
    socket = served
    open = { port: ports[0] }
    guarded = { port: ports[1] }
    readOnly = { port: ports[2] }
  })
  after(() => served[Symbol.asyncDispose]())

  const withHost = (server: ServerAddress, host: string): Promise<TestResponse> =>
    sendRequest(server, '/healthz', { headers: { host } })

  for (const host of [
    '127.0.0.1:7380',
    'localhost',
    'LOCALHOST:1',
    '[::1]:7380',
    '172.17.0.9',
    'node1.example.org:7380',
  ]) {
    test(`a Host that cannot be rebound is accepted: ${host}`, async () => {
      assert.equal((await withHost(open, host)).status, 200)
    })
  }

  for (const host of [
    'evil.example',
    'localhost.evil.example',
    '127.0.0.1.evil.example',
    'x@127.0.0.1',
    '127.0.0.1:7380:1',
    '[::1',
    '2130706433',
  ]) {
    test(`another Host is refused: ${JSON.stringify(host)}`, async () => {
      assert.equal(await getErrorCode(open, '/healthz', { headers: { host } }), '421 host')
    })
  }

  test('any Host is accepted on the socket, which browsers cannot reach', async () => {
    assert.equal((await withHost(socket, 'serfnode')).status, 200)
  })

  test('a cross-origin request is refused on every listener', async () => {
    for (const server of [socket, open]) {
      assert.equal(
        await getErrorCode(server, '/v1/node', { headers: fromPage('http://evil.example') }),
        '403 origin',
      )
      assert.equal(
        await getErrorCode(server, '/v1/node', { headers: { origin: 'null' } }),
        '403 origin',
      )
    }
    const sameOrigin = { origin: `http://127.0.0.1:${open.port}` }
    assert.equal((await sendRequest(open, '/v1/node', { headers: sameOrigin })).status, 200)
    assert.equal(
      await getErrorCode(open, '/v1/node', { method: 'OPTIONS', headers: sameOrigin }),
      '405 method',
    )
    const { headers } = await sendRequest(open, '/v1/node', { headers: sameOrigin })
    assert.deepEqual(
      Object.keys(headers).filter((name) => name.startsWith('access-control')),
      [],
    )
  })

  test('a request without Origin is refused if the browser says that another page sent it', async () => {
    const statuses = { 'cross-site': 403, 'same-site': 403, 'same-origin': 200, none: 200 }
    for (const [site, status] of Object.entries(statuses)) {
      const headers = { 'sec-fetch-site': site }
      assert.equal((await sendRequest(open, '/healthz', { headers })).status, status, site)
    }
  })

  test('only its owner may use the control socket', () => {
    assert.equal(statSync(served.socketPath).mode & 0o777, 0o600)
  })

  test('the peer channel does not listen in a cluster without a secret', async () => {
    const address = { path: `${served.socketPath}.peer` }
    const secure = Promise.resolve(undefined)
    await using insecure = await startServer(node, [{ address, right: 'peer', secure }])
    assert.equal((await sendRequest(insecure, '/healthz')).status, 200)
    assert.equal(existsSync(address.path), false)
  })

  test('a listener with a token refuses every request with a missing or wrong token', async () => {
    const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } })
    assert.equal((await sendRequest(guarded, '/v1/node', bearer(TOKEN))).status, 200)
    for (const request of [
      {},
      bearer(''),
      bearer(`${TOKEN}x`),
      bearer(TOKEN.slice(1)),
      bearer('x'.repeat(2_000)),
      { headers: { authorization: `Basic ${TOKEN}` } },
      { headers: { authorization: TOKEN } },
    ]) {
      assert.equal(await getErrorCode(guarded, '/v1/node', request), '401 unauthorized')
      assert.equal(await getErrorCode(guarded, '/healthz', request), '401 unauthorized')
      assert.equal(await getErrorCode(guarded, '/nothing', request), '401 unauthorized')
    }
    const { headers } = await sendRequest(guarded, '/v1/node')
    assert.equal(headers['www-authenticate'], 'Bearer realm="serfnode"')
    assert.ok(!JSON.stringify(served.log.lines).includes(TOKEN))
  })

  test('a right includes the lower rights only', async () => {
    const emit = { method: 'POST', body: { name: 'deploy' } }
    const stop = { method: 'POST' }
    assert.equal((await sendRequest(readOnly, '/v1/events')).status, 200)
    assert.equal(await getErrorCode(readOnly, '/v1/events', emit), '403 forbidden')
    assert.equal(await getErrorCode(readOnly, '/v1/queries', emit), '403 forbidden')
    assert.equal((await sendRequest(open, '/v1/events', emit)).status, 202)
    assert.equal(await getErrorCode(open, '/v1/children/web/stop', stop), '403 forbidden')
    assert.equal((await sendRequest(socket, '/v1/children/web/stop', stop)).status, 204)
    assert.deepEqual(node.actions, ['stop web'])
  })

  test('a refusal names the missing right', async () => {
    const { detail } = JSON.parse((await sendRequest(readOnly, '/v1/settings')).text)
    assert.match(detail, /needs the right "run", but this listener grants "read"/)
  })

  test('HEAD needs the same right as GET', async () => {
    assert.equal((await sendRequest(readOnly, '/v1/node', { method: 'HEAD' })).status, 200)
    assert.equal((await sendRequest(readOnly, '/v1/settings', { method: 'HEAD' })).status, 403)
  })

  test('an action with an empty or malformed name is refused', async () => {
    for (const path of ['/v1/projects//down', '/v1/projects/%zz/down'])
      assert.equal(await getErrorCode(socket, path, { method: 'POST' }), '404 no-route')
  })

  test('actions cannot be triggered by GET, HEAD or any method other than POST', async () => {
    const before = node.actions.length
    for (const verb of ['stop', 'start', 'restart']) {
      for (const method of ['GET', 'PUT', 'DELETE', 'PATCH']) {
        const refused = await getErrorCode(socket, `/v1/children/web/${verb}`, { method })
        assert.equal(refused, '405 method')
      }
    }
    const head = await sendRequest(socket, '/v1/children/web/stop', { method: 'HEAD' })
    assert.deepEqual([head.status, head.headers['allow'], head.text], [405, 'POST', ''])
    assert.equal(node.actions.length, before)
  })
})
