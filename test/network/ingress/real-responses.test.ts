// @test tier=fast needs=docker
// What the real proxy does to responses: outage pages, headers, compression, and redirects under a path.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import { createGunzip, gunzipSync } from 'node:zlib'
import { DEFAULT_OUTAGE_PAGE } from '../../../src/network/ingress/outage-pages.ts'
import { MAX_PAGE_BYTES } from '../../../src/spec/ingress/route-values.ts'
import { HEALTH_PATH } from '../../../src/spec/ingress/system-project.ts'
import { sweep } from '../../support/docker.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, USERS } from './inputs.ts'

const NAME = 'sntest-haproxyresponses'
const TRICKY = `a'b"c\\d $HOME %[src] %% # , ) {x} \\x0a`
const PAGE = `<h1>Zurück um 8</h1>\n=== haproxy.cfg\nglobal\n${TRICKY}\n=== end\n`
const LARGEST_PAGE = 'x'.repeat(MAX_PAGE_BYTES)
const LONG_POLICY = 'p'.repeat(7_900)
const BODY = 'compressible '.repeat(20_000)
const CLOSED = { port: 1 }
const BROWSER = { headers: { accept: 'text/html,*/*' } }

let proxy: TestProxy
const streams: ServerResponse[] = []

/** The query has the answer's `status` and headers. With `hold`, it sends one line and waits. */
const app = createServer(({ url = '' }, response) => {
  const {
    status = 200,
    hold,
    ...headers
  } = Object.fromEntries(new URL(url, 'http://app').searchParams)
  response.writeHead(Number(status), headers)
  if (!hold) return void response.end(BODY)
  streams.push(response)
  response.write('data: first\n\n')
})

before(async () => {
  proxy = await startProxy(NAME)
  await once(app.listen(0, proxy.gateway).unref(), 'listening')
  const { port } = app.address() as AddressInfo
  const route: TestProxy['route'] = (url, more) => proxy.route(url, { port, ...more })
  /** The kernel reports an unused address only after 3 s. */
  const silent = (number: number) => proxy.gateway.replace(/\d+$/, `9${number}`)
  const response_headers = { 'X-Odd': TRICKY, Server: '', 'Cache-Control': 'max-age=999' }
  await proxy.load({
    certificates: new Map([['shop.test', issue('shop.test')]]),
    routes: [
      route('shop.test'),
      route('shop.test/stopped', { address: undefined }),
      route('shop.test/closed', CLOSED),
      route('shop.test/own', { outage_page: PAGE }),
      route('shop.test/own/stopped', { outage_page: PAGE, address: undefined }),
      route('shop.test/own/closed', { outage_page: PAGE, ...CLOSED }),
      route('shop.test/own/silent', { outage_page: PAGE, address: silent(1) }),
      route('shop.test/own/silent2', { outage_page: PAGE, address: silent(2) }),
      route('shop.test/silent', { address: silent(3) }),
      route('shop.test/silent2', { address: silent(4) }),
      route('shop.test/sticky', { sticky: true, replicas: [{ slot: '1', address: silent(5) }] }),
      route('shop.test/large', {
        outage_page: LARGEST_PAGE,
        address: undefined,
        response_headers: { Policy: LONG_POLICY },
      }),
      route('shop.test/headers', { hsts: true, response_headers }),
      route('shop.test/headers/stopped', { hsts: true, response_headers, address: undefined }),
      route('shop.test/headers/closed', { response_headers, ...CLOSED }),
      route('shop.test/policy', { response_headers: { Policy: LONG_POLICY } }),
      route('shop.test/gzip', { compress: true }),
      route('shop.test/a.pp', { strip_path: true }),
      route('shop.test/locked', { strip_path: true, users: USERS }),
    ],
  })
})
after(() => {
  sweep(NAME)
  app.closeAllConnections()
})

describe('an outage page', () => {
  const assertPage = async (path: string, page: string, method = 'GET') => {
    const start = performance.now()
    const { status, headers, body } = await proxy.ask(`shop.test${path}`, { method })
    const seconds = (performance.now() - start) / 1000
    assert.deepEqual(
      [status, body, headers['content-type'], headers['cache-control']],
      [503, page, 'text/html; charset=utf-8', 'no-store'],
    )
    return seconds
  }

  it("is the route's own, byte for byte, whatever it contains", async () => {
    await assertPage('/own/stopped', PAGE)
    await assertPage('/large', LARGEST_PAGE)
  })

  it('is a plain one by default', () => assertPage('/stopped', DEFAULT_OUTAGE_PAGE).then(() => {}))

  it('comes after two short attempts if the replica refuses or is silent', async () => {
    const times = await Promise.all([
      ...['/closed', '/silent'].map((path) => assertPage(path, DEFAULT_OUTAGE_PAGE)),
      ...['/own/closed', '/own/silent'].flatMap((path) =>
        ['GET', 'POST'].map((method) => assertPage(path, PAGE, method)),
      ),
    ])
    // A third attempt would end after 4.2 s. The bench measures the time itself.
    assert.ok(Math.max(...times) < 4.1, `after ${times} s`)
  })

  it('also reaches a browser with HTTP/2 if the replica is silent', async (t) => {
    const session = proxy.openHttp2(t)
    const ask = (path: string, method: string) =>
      text(session.request({ ':authority': 'shop.test', ':path': path, ':method': method }).end())
    const pages = [ask('/silent2', 'GET'), ask('/own/silent2', 'POST'), ask('/sticky', 'GET')]
    assert.deepEqual(await Promise.all(pages), [DEFAULT_OUTAGE_PAGE, PAGE, DEFAULT_OUTAGE_PAGE])
  })

  it("replaces neither the app's own 503 nor the health check", async () => {
    assert.equal((await proxy.ask('shop.test/own?status=503')).body, BODY)
    await proxy.expect({ [`shop.test${HEALTH_PATH}`]: 200 })
  })
})

describe('response headers', () => {
  const read = async (url: string) => (await proxy.ask(url)).headers

  it("replace or remove the app's, and stay text", async () => {
    const headers = await read('shop.test/headers?x-odd=app&server=app')
    assert.deepEqual(
      [headers['x-odd'], headers.server, headers['cache-control']],
      [TRICKY, undefined, 'max-age=999'],
    )
  })

  it('are on the outage page too, but never have it cached', async () => {
    for (const cause of ['stopped', 'closed']) {
      const headers = await read(`shop.test/headers/${cause}`)
      assert.deepEqual([headers['x-odd'], headers['cache-control']], [TRICKY, 'no-store'])
    }
  })

  it('fit beside a body that fills the buffer', async () => {
    for (let n = 0; n < 10; n++) assert.equal((await read('shop.test/policy')).policy, LONG_POLICY)
  })

  it('have HSTS only if asked, only over HTTPS, and not for subdomains', async () => {
    const urls = ['shop.test/headers', 'http://shop.test/headers', 'shop.test/']
    const values = await Promise.all(
      urls.map(async (url) => (await read(url))['strict-transport-security']),
    )
    assert.deepEqual(values, ['max-age=31536000', undefined, undefined])
  })
})

describe('compression', () => {
  const start = (url: string) => proxy.start(url, { headers: { 'accept-encoding': 'gzip' } })

  it('shrinks text for a client that accepts it', async () => {
    const response = await start('shop.test/gzip?content-type=text/html')
    const bytes = await buffer(response)
    assert.equal(String(gunzipSync(bytes)), BODY)
    assert.ok(bytes.length < BODY.length / 10)
    assert.equal(response.headers.vary, 'Accept-Encoding')
    assert.equal((await proxy.ask('shop.test/gzip?content-type=text/html')).body, BODY)
  })

  it('leaves pictures and other routes alone', async () => {
    for (const url of [
      'shop.test/gzip?content-type=image/png',
      'shop.test/?content-type=text/html',
    ])
      assert.equal(String(await buffer(await start(url))), BODY)
  })

  it('holds back neither an event stream nor streamed JSON', async () => {
    const events = await start('shop.test/gzip?hold=1&content-type=text/event-stream')
    assert.equal(String(await once(events, 'data')), 'data: first\n\n')
    const json = await start('shop.test/gzip?hold=1&content-type=application/json')
    assert.equal(String(await once(json.pipe(createGunzip()), 'data')), 'data: first\n\n')
    for (const stream of streams) stream.end()
  })
})

describe('a route with strip_path', () => {
  it('sends a browser to the path with a final slash, after its guards', () =>
    proxy.expect(
      {
        'shop.test/a.pp': '307 /a.pp/',
        'shop.test/a.pp?q=%20/': '307 /a.pp/?q=%20/',
        'shop.test/a.pp/': 200,
        'shop.test/locked': 401,
      },
      BROWSER,
    ))

  it('redirects no other client, and no form', async () => {
    await proxy.expect({ 'shop.test/a.pp': 200 }, { headers: { accept: '*/*' } })
    await proxy.expect({ 'shop.test/a.pp': 200 }, { ...BROWSER, method: 'POST' })
  })

  it("gives the app's redirects the prefix, once, and only on its own name", async () => {
    const expected = {
      '/': '/a.pp/',
      '/sub/?a=/b': '/a.pp/sub/?a=/b',
      '/aXpp/': '/a.pp/aXpp/',
      '/a.ppx': '/a.pp/a.ppx',
      'https://shop.test/sub/': 'https://shop.test/a.pp/sub/',
      'http://SHOP.test:81/sub': 'http://SHOP.test:81/a.pp/sub',
      '//shop.test/sub': '//shop.test/a.pp/sub',
    }
    const kept = [
      '/a.pp',
      '/a.pp/x',
      'https://shop.test/a.pp?x',
      'sub/',
      '//other.test/x',
      'https://other.test/x',
    ]
    for (const [location, result] of [
      ...Object.entries(expected),
      ...kept.map((each) => [each, each]),
    ])
      await proxy.expect({
        [`shop.test/a.pp/x?status=302&location=${encodeURIComponent(location ?? '')}`]: `302 ${result}`,
      })
  })
})
