// @test tier=fast needs=docker
// Whom the real proxy takes a connection for, and what it logs of it.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { parseAccessLine } from '../../../src/operations/logs/access-log.ts'
import { HEALTH_PATH } from '../../../src/spec/ingress/system-project.ts'
import { docker, sweep } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, SETTINGS, USERS } from './inputs.ts'

const NAME = 'sntest-haproxyvisitors'
const certificates = new Map(
  ['a.test', 'shop.test', '*.shop.test'].map((name) => [name, issue(name)]),
)

let proxy: TestProxy
before(async () => {
  proxy = await startProxy(NAME)
})
after(() => sweep(NAME))

/** The name in the certificate, or the reason why there is none. */
const handshake = async (servername?: string): Promise<string> => {
  const socket = connectTls({
    host: proxy.address,
    port: 443,
    rejectUnauthorized: false,
    ...(servername && { servername }),
  })
  const result = await once(socket, 'secureConnect').then(
    () => String(socket.getPeerCertificate().subject.CN),
    ({ code }) => code,
  )
  socket.destroy()
  return result
}

describe('the access log', () => {
  let [seen, marks] = [0, 0]
  /** The entries that `work` has caused. A last request shows that they have all arrived. */
  const record = async (work: () => Promise<unknown>) => {
    await work()
    const mark = `/mark${marks++}`
    await proxy.ask(`shop.test${mark}`)
    const lines = await eventually(async () => {
      const text = await docker('logs', NAME)
      assert.ok(text.includes(mark))
      assert.doesNotMatch(text, /secret|YW5u/)
      return text.split('\n')
    })
    const added = lines.slice(seen).filter((line) => !line.includes(mark))
    seen = lines.length
    return added.flatMap((line) => parseAccessLine(line) ?? [])
  }
  const summarize = async (work: () => Promise<unknown>) =>
    (await record(work)).map((entry) =>
      'error' in entry
        ? `${entry.name} ${entry.error}`
        : `${entry.status} ${entry.name}${entry.path} ${entry.service}`,
    )

  it('is off unless a route asks for it', async () => {
    await proxy.load({ certificates, routes: [proxy.route('shop.test')] })
    await proxy.ask('shop.test/')
    await handshake()
    const logged = { access_log: true, owner: 'shop/web' }
    const routes = [
      proxy.route('shop.test', { ...logged, redirect_from: ['www.shop.test'] }),
      proxy.route('shop.test/admin', { ...logged, users: USERS, strip_path: true }),
      proxy.route('shop.test/stopped', { ...logged, address: undefined }),
      proxy.route('shop.test/quiet'),
      proxy.route('*.shop.test/only', logged),
      proxy.route('a.test'),
    ]
    await proxy.load({ certificates, routes })
    const others = ['a.test/', 'shop.test/quiet', `shop.test${HEALTH_PATH}`, 'http://unknown.test/']
    assert.deepEqual(await record(() => Promise.all(others.map((url) => proxy.ask(url)))), [])
  })

  it('has the visitor, status, time and service, and no query or credentials', async () => {
    const sent = {
      method: 'POST',
      auth: 'ann:secret',
      headers: { cookie: 'id=secret', referer: '/?secret' },
    }
    const [entry, ...more] = await record(() =>
      proxy.ask('shop.test/admin/a"b;jsessionid=secret?token=secret', sent),
    )
    assert.ok(entry && 'bytes' in entry && entry.bytes > 0 && entry.duration_ms >= 0)
    const expected = {
      address: proxy.gateway,
      name: 'shop.test',
      method: 'POST',
      path: '/admin/a"b',
      status: 200,
      service: 'shop/web',
    }
    assert.deepEqual([entry, more], [{ ...entry, ...expected }, []])
  })

  it("has the proxy's own answers, and cuts a long path", async () => {
    const long = `/${'"'.repeat(5_000)}`
    const urls = [
      'shop.test/admin',
      'shop.test/stopped',
      'www.shop.test/',
      'eu.shop.test/',
      'shop.test/../x',
      `shop.test${long}`,
    ]
    const entries = await summarize(async () => {
      for (const url of urls) await proxy.ask(url)
    })
    assert.deepEqual(entries.sort(), [
      `200 shop.test${long.slice(0, 500)} shop/web`,
      '308 www.shop.test/ shop/web',
      '400 shop.test/../x undefined',
      '401 shop.test/admin shop/web',
      '404 eu.shop.test/ undefined',
      '503 shop.test/stopped shop/web',
    ])
  })

  it('has failed handshakes and invalid requests, but no connection that was never used', async () => {
    const entries = await summarize(async () => {
      await handshake()
      await handshake('unknown.test')
      await once(connect(80, proxy.address).end('GET /?secret x\r\n\r\n').resume(), 'close')
      for (const port of [80, 443]) await once(connect(port, proxy.address).end().resume(), 'close')
    })
    assert.deepEqual(entries.sort(), [
      'undefined SSL handshake failure: the client sent no SNI; see default_certificate',
      'undefined invalid or incomplete request',
      'unknown.test SSL handshake failure: this name has no certificate',
    ])
  })
})

describe('a client without SNI', () => {
  const load = (defaultCertificate: string) =>
    proxy.load({
      certificates,
      routes: [proxy.route('a.test')],
      settings: { ...SETTINGS, defaultCertificate },
    })

  it('gets the default certificate, while others keep their own', async () => {
    await load('shop.test')
    assert.deepEqual([await handshake(), await handshake('a.test')], ['shop.test', 'a.test'])
    await load('eu.shop.test')
    assert.equal(await handshake(), '*.shop.test')
  })

  it('is refused while that name has no certificate', async () => {
    await load('new.test')
    assert.match(await handshake(), /UNRECOGNIZED_NAME/)
  })
})

describe('a container that calls its own host', () => {
  const HOST = '203.0.113.11'
  const CLAIM = { headers: { 'x-forwarded-for': '198.51.100.7', 'x-forwarded-proto': 'https' } }
  const load = (
    isTrusted: boolean,
    via: 'x-forwarded-for' | 'proxy-protocol',
    ranges: string[] = [],
  ) =>
    proxy.load({
      certificates,
      routes: [proxy.route('shop.test'), proxy.route('a.test', { allow: [`${HOST}/32`] })],
      hiddenRanges: [`${proxy.gateway}/32`],
      hairpins: [{ source: proxy.gateway, hostAddress: HOST, isTrusted }],
      settings: { ...SETTINGS, trustedProxies: { via, ranges } },
    })

  it("has the host's address, whatever it claims", async () => {
    await load(false, 'x-forwarded-for')
    assert.equal((await proxy.echo('a.test/', CLAIM)).headers['x-forwarded-for'], HOST)
    await proxy.expect({ 'http://shop.test/': '308 https://shop.test/' }, CLAIM)
  })

  it('needs no PROXY protocol, although its host is in that range', async () => {
    await load(false, 'proxy-protocol', [`${HOST}/32`])
    await proxy.expect({ 'a.test/': 'a /' })
  })

  it('is believed if its service is trusted', async () => {
    await load(true, 'x-forwarded-for')
    assert.equal(
      (await proxy.echo('http://shop.test/', CLAIM)).headers['x-forwarded-for'],
      '198.51.100.7',
    )
    await proxy.expect({ 'a.test/': 403 }, CLAIM)
  })
})

describe('the limits that the manual states', () => {
  const toHeaders = (count: number) =>
    Object.fromEntries(Array.from({ length: count }, (_, n) => [`x-${n}`, 'a']))

  it('are 100 headers in a request, and in a response', async (t) => {
    const app = createServer(({ url = '' }, response) =>
      response.writeHead(200, toHeaders(Number(url.slice(1)))).end(),
    )
    await once(app.listen(0, proxy.gateway), 'listening')
    t.after(() => app.close().closeAllConnections())
    await proxy.load({
      certificates,
      routes: [proxy.route('a.test', { port: (app.address() as AddressInfo).port })],
    })
    // Node.js adds four headers to a response, and two to a request.
    await proxy.expect({ 'a.test/96': 200, 'a.test/98': 502 })
    await proxy.expect({ 'a.test/0': 200 }, { headers: toHeaders(98) })
    await proxy.expect({ 'a.test/0': 400 }, { headers: toHeaders(100) })
  })

  it('are that basic_auth refuses a preflight, and passes the password on', async () => {
    await proxy.load({ certificates, routes: [proxy.route('a.test', { users: USERS })] })
    const headers = { origin: 'https://b.test', 'access-control-request-method': 'PUT' }
    await proxy.expect({ 'a.test/': 401 }, { method: 'OPTIONS', headers })
    assert.equal(
      (await proxy.echo('a.test/', { auth: 'ann:secret' })).headers.authorization,
      `Basic ${btoa('ann:secret')}`,
    )
  })
})
