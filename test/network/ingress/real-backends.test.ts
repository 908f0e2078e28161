// @test tier=fast needs=docker
// How the real proxy reaches apps: with TLS, with HTTP/2 and real gRPC, and by sticky sessions.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it, type TestContext } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { promisify } from 'node:util'
import * as grpc from '@grpc/grpc-js'
import { sweep } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, ROOT, SETTINGS } from './inputs.ts'

const NAME = 'sntest-haproxybackends'
const certificates = new Map(['shop.test', '*.shop.test'].map((name) => [name, issue(name)]))
const INNER = issue('not-the-name.test')

let proxy: TestProxy
before(async () => {
  proxy = await startProxy(NAME)
})
after(() => sweep(NAME))

const listen = async (t: TestContext, server: Server, port = 0, address = proxy.gateway) => {
  await once(server.listen(port, address), 'listening')
  t.after(() => server.close().closeAllConnections())
  return (server.address() as AddressInfo).port
}

describe('a route with protocol', () => {
  it('https reaches an app with any certificate, under the name of each request', async (t) => {
    const app = createTlsServer({ cert: INNER.chain, key: INNER.key }, ({ socket }, response) =>
      response.end(String((socket as TLSSocket).servername)),
    )
    const route = proxy.route('*.shop.test', { port: await listen(t, app), protocol: 'https' })
    await proxy.load({ certificates, routes: [route] })
    for (const method of ['GET', 'POST'])
      for (const name of ['a.shop.test', 'b.shop.test', 'a.shop.test', 'b.shop.test'])
        assert.equal((await proxy.ask(`${name}/`, { method })).body, name)
  })

  it('h2c never tells a client that it may repeat a POST which the app has received', async (t) => {
    const app = createHttp2Server(({ url, stream }, response) => {
      if (url === '/die') stream.session?.destroy()
      else response.end()
    })
    await once(app.listen(0, proxy.gateway).unref(), 'listening')
    const { port } = app.address() as AddressInfo
    await proxy.load({
      certificates,
      routes: [proxy.route('shop.test', { port, protocol: 'h2c' })],
    })
    const session = proxy.openHttp2(t)
    const post = async (path: string) => {
      const sent = session.request({ ':authority': 'shop.test', ':path': path, ':method': 'POST' })
      return (await once(sent.end().resume(), 'response'))[0][':status']
    }
    for (let n = 0; n < 3; n++) assert.deepEqual([await post('/'), await post('/die')], [200, 502])
    await untilEqual(promisify(app.getConnections.bind(app)), 0)
  })

  it('h2c opens a WebSocket with HTTP/1.1', async () => {
    await proxy.load({ certificates, routes: [proxy.route('shop.test', { protocol: 'h2c' })] })
    const headers = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    }
    const [, socket] = await once(proxy.open('shop.test/', { headers }), 'upgrade')
    socket.destroy()
  })
})

const method = (name: string, isStream: boolean) => ({
  path: `/Echo/${name}`,
  requestStream: isStream,
  responseStream: isStream,
  requestSerialize: (text: string) => Buffer.from(text),
  responseSerialize: (text: string) => Buffer.from(text),
  requestDeserialize: String,
  responseDeserialize: String,
})
const ECHO = { peer: method('Peer', false), chat: method('Chat', true) }

const startGrpc = async (t: TestContext, credentials: grpc.ServerCredentials): Promise<number> => {
  const server = new grpc.Server()
  const peer: grpc.handleUnaryCall<string, string> = (call, done) =>
    call.request === 'fail'
      ? done({ code: grpc.status.NOT_FOUND, details: 'no such order' })
      : done(null, call.getPeer())
  const chat: grpc.handleBidiStreamingCall<string, string> = (call) =>
    void call.on('data', (text) => call.write(`re: ${text}`)).on('end', () => call.end())
  server.addService(ECHO, { peer, chat })
  t.after(() => server.forceShutdown())
  return promisify(server.bindAsync.bind(server))(`${proxy.gateway}:0`, credentials)
}

describe('a real gRPC client', () => {
  const innerTls = [{ cert_chain: Buffer.from(INNER.chain), private_key: Buffer.from(INNER.key) }]
  for (const [url, protocol] of [
    ['shop.test', 'h2c'],
    ['shop.test', 'https'],
    ['http://shop.test', 'h2c'],
  ] as const) {
    it(`has calls, errors and streams at ${url} with ${protocol}, and leaves a replica that drains`, async (t) => {
      const port = await startGrpc(
        t,
        protocol === 'h2c'
          ? grpc.ServerCredentials.createInsecure()
          : grpc.ServerCredentials.createSsl(null, innerTls),
      )
      const route = proxy.route(url, { port, protocol, compress: true })
      await proxy.load({ certificates, routes: [route] })
      const isPlain = route.scheme === 'http'
      const client = new grpc.Client(
        `${proxy.address}:${isPlain ? 80 : 443}`,
        isPlain ? grpc.credentials.createInsecure() : grpc.credentials.createSsl(Buffer.from(ROOT)),
        {
          'grpc.ssl_target_name_override': 'shop.test',
          'grpc.default_authority': 'shop.test',
          'grpc.enable_http_proxy': 0,
        },
      )
      t.after(() => client.close())
      const { requestSerialize: write, responseDeserialize: read } = ECHO.peer
      const call = (text: string) =>
        new Promise((resolve, reject) =>
          client.makeUnaryRequest(ECHO.peer.path, write, read, text, (error, peer) =>
            error ? reject(error) : resolve(peer),
          ),
        )
      await assert.rejects(call('fail'), { code: grpc.status.NOT_FOUND, details: 'no such order' })

      const stream = client.makeBidiStreamRequest(ECHO.chat.path, write, read)
      const exchange = async (text: string) => {
        stream.write(text)
        assert.deepEqual(await once(stream, 'data'), [`re: ${text}`])
      }
      await exchange('one')
      // Only a new connection lets the router choose again.
      const first = await call('peer')
      await eventually(async () => assert.notEqual(await call('peer'), first))
      await exchange('x'.repeat(2e6))
      assert.equal((await once(stream.end(), 'status'))[0].code, grpc.status.OK)
    })
  }
})

describe('a sticky route', () => {
  const SLOTS = ['1', '2', '3']

  /** An app for each slot, at further addresses of the gateway. */
  const setUp = async (t: TestContext) => {
    await proxy.addAddresses()
    const apps = SLOTS.map((slot) =>
      createServer(({ headers }, response) => response.end(`${slot} ${headers.cookie}`)),
    )
    let port = 0
    for (const [index, app] of apps.entries())
      port = await listen(t, app, port, proxy.addressOf(SLOTS[index]!))
    const replicas = SLOTS.map((slot) => ({ slot, address: proxy.addressOf(slot) }))
    await proxy.load({
      certificates,
      routes: [proxy.route('shop.test', { port, sticky: true, replicas, owner: 'shop/web' })],
      settings: {
        ...SETTINGS,
        trustedProxies: { via: 'x-forwarded-for', ranges: [`${proxy.gateway}/32`] },
      },
    })
    return { apps, port }
  }
  const visit = async (headers: Record<string, string>, method = 'GET') => {
    const { body, headers: got } = await proxy.ask('shop.test/', { headers, method })
    const [line = ''] = got['set-cookie'] ?? []
    return { slot: body[0] ?? '', body, line, cookie: line.split(';')[0] ?? '' }
  }
  const from = (n: number) => ({ 'x-forwarded-for': `198.51.100.${n}` })
  const many = <T>(get: (n: number) => Promise<T>) =>
    Promise.all(Array.from({ length: 60 }, (_, n) => get(n)))

  it('keeps a visitor by a cookie that the app does not get, from any address and for any method', async (t) => {
    await setUp(t)
    const { slot, cookie, line } = await visit(from(1))
    assert.match(line, /^serfnode-\w+=\d; path=\/; HttpOnly; Secure; SameSite=None$/)
    const later = await many((n) =>
      visit({ ...from(n), cookie: `a=b; ${cookie}` }, n % 2 ? 'GET' : 'POST'),
    )
    assert.deepEqual(new Set(later.map(({ body, line }) => body + line)), new Set([`${slot} a=b`]))
  })

  it('keeps a client without cookies by its address, and spreads addresses and browsers', async (t) => {
    await setUp(t)
    const slots = async (method: string) => many(async (n) => (await visit(from(n), method)).slot)
    const first = await slots('GET')
    assert.deepEqual(await slots('POST'), first)
    assert.deepEqual([...new Set(first)].sort(), SLOTS)
    const browsers = await many(
      async () => (await visit({ ...from(1), 'sec-fetch-mode': 'navigate' })).slot,
    )
    assert.deepEqual([...new Set(browsers)].sort(), SLOTS)
  })

  it('moves only the visitors of a replica that has gone, and for good', async (t) => {
    const { apps, port } = await setUp(t)
    const visitors = await many((n) => visit(from(n)))
    apps[0]?.close().closeAllConnections()
    const moved = await many((n) => visit({ ...from(n), cookie: visitors[n]!.cookie }))
    for (const [n, { slot, cookie }] of moved.entries())
      if (visitors[n]!.slot === '1') assert.match(`${slot} ${cookie}`, /^([23]) serfnode-\w+=\1$/)
      else assert.deepEqual([slot, cookie], [visitors[n]!.slot, ''])

    await once(apps[0]!.listen(port, proxy.addressOf('1')), 'listening')
    const n = visitors.findIndex(({ slot }) => slot === '1')
    await untilEqual(async () => (await visit(from(n))).slot, '1')
    assert.equal((await visit({ ...from(n), cookie: moved[n]!.cookie })).slot, moved[n]!.slot)
  })

  it('finds the last of three replicas', async (t) => {
    const { apps } = await setUp(t)
    for (const app of apps.slice(0, 2)) app.close()
    await untilEqual(
      async () => [...new Set(await many(async (n) => (await visit(from(n))).slot))],
      ['3'],
    )
  })
})
