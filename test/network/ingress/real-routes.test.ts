// @test tier=fast needs=docker
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { HEALTH_PATH } from '../../../src/spec/ingress/system-project.ts'
import { sweep } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import * as disguises from './disguises.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, rsaKey, SETTINGS, USERS } from './inputs.ts'

const { ADDRESS_HEADERS, ALL_HEADERS, ORDINARY_HEADERS, toHeaders } = disguises
const NAME = 'sntest-haproxyroutes'
const CHALLENGE = '/.well-known/acme-challenge'
const certificates = new Map([
  ...['shop.test', '*.shop.test', 'safe.test'].map((name) => [name, issue(name)] as const),
  ['eu.shop.test', issue('eu.shop.test', rsaKey(2048))],
  ['weak.test', issue('weak.test', rsaKey(1024))],
])

let proxy: TestProxy
before(async () => {
  proxy = await startProxy(NAME)
})
after(() => sweep(NAME))

describe('the routes of the real proxy', () => {
  before(async () => {
    const {
      route,
      gateway,
      b: { port },
    } = proxy
    const routes = [
      route('shop.test', { redirect_from: ['www.shop.test'] }),
      route('shop.test/api', { port, strip_path: true }),
      route('shop.test/api/v2'),
      route('shop.test/stopped', { address: undefined }),
      route('shop.test/invalid', { allow: ['999.0.0.0/8'] }),
      route('*.shop.test', { port }),
      route('*.shop.test/x/long', { port }),
      route('*.shop.test/s', { port, strip_path: true }),
      route('eu.shop.test/x'),
      route('http://plain.test/only', { redirect_from: ['old.test'] }),
      route('safe.test'),
      route('safe.test/admin', { users: USERS }),
      route('safe.test/admin/public'),
      route('safe.test/admin.css'),
      route('safe.test/Kiosk', { users: USERS }),
      route('safe.test/app', { strip_path: true }),
      route('safe.test/app/admin', { users: USERS }),
      route('safe.test/lan', { allow: ['198.51.100.0/24', '2001:db8::/32'] }),
      route('safe.test/near', { allow: [`${gateway}/32`] }),
      route('safe.test/nobody', { users: [] }),
      route('safe.test/nowhere', { allow: [] }),
      route('http://*.any.test'),
      route('http://*.any.test/Admin', { users: USERS }),
      route('locked.test', { users: USERS, allow: [] }),
    ]
    await proxy.load({ routes, certificates, thumbprint: 'thumb-print_1' })
  })

  it('prefers the exact name, and then the longest path by whole segments', () =>
    proxy.expect({
      'shop.test/apiary': 'a /apiary',
      'shop.test/api/v2/x': 'a /api/v2/x',
      'shop.test/api/v22': 'b /v22',
      'eu.shop.test/x/long': 'a /x/long',
      'eu.shop.test/y': 'b /y',
      'us.shop.test/x': 'b /x',
      'http://a.b.shop.test/': 404,
      'http://unknown.test/': 404,
      'http://plain.test/': 404,
      'http://PLAIN.test.:81/only': 'a /only',
    }))

  it('strips a path, and keeps the query', async () => {
    await proxy.expect({
      'shop.test/api': 'b /',
      'shop.test/api?q=/1': 'b /?q=/1',
      'shop.test/api/a%2Fb/?q': 'b /a%2Fb/?q',
    })
    assert.equal((await proxy.echo('shop.test/api')).headers['x-forwarded-prefix'], '/api')
  })

  it('redirects to HTTPS and from other names, before it asks for a password', () =>
    proxy.expect({
      'http://shop.test/api/x?q=%20': '308 https://shop.test/api/x?q=%20',
      'http://us.shop.test/': '308 https://us.shop.test/',
      'http://www.shop.test/x': '308 https://shop.test/x',
      'www.shop.test/x?q': '308 https://shop.test/x?q',
      'http://old.test/x': '308 http://plain.test/x',
      'http://safe.test/admin': '308 https://safe.test/admin',
    }))

  it('answers 503 for a stopped service and for an invalid route', () =>
    proxy.expect({ 'shop.test/stopped': 503, 'shop.test/invalid': 503 }))

  it('serves the certificate of the exact name, and none that is too weak', async () => {
    const response = await proxy.start('eu.shop.test/')
    assert.equal((response.socket as TLSSocket).getPeerCertificate().subject.CN, 'eu.shop.test')
    response.resume()
    await assert.rejects(proxy.ask('weak.test/'), /unrecognized name/)
  })

  it('checks passwords and addresses', async () => {
    await proxy.expect({
      'safe.test/admin': 401,
      'safe.test/lan': 403,
      'safe.test/nowhere': 403,
      'safe.test/near': 'a /near',
    })
    await proxy.expect(
      { 'safe.test/admin': 401, 'safe.test/lan': 403 },
      { method: 'POST', auth: 'ann:wrong' },
    )
    for (const { name } of USERS)
      await proxy.expect(
        { 'safe.test/admin': 'a /admin', 'safe.test/nobody': 401 },
        { auth: `${name}:secret` },
      )
  })

  it('refuses each other spelling of a guarded path', async () => {
    for (const path of disguises.AMBIGUOUS_PATHS) await proxy.expect({ [`safe.test${path}`]: 400 })
    await proxy.expect({ 'http://x.any.test/admin': 400, 'http://x.any.test/Admin': 401 })
    await proxy.expect({ 'safe.test/admin': 400 }, { headers: { host: 'safe.test/x' } })
    await proxy.expect({ 'http://*.any.test/': 404, 'http://x.any.test/Admin.json': 400 })
  })

  it('refuses a raw non-ASCII byte in the path of a guarded name, which only HTTP/2 can carry', async (t) => {
    const session = proxy.openHttp2(t)
    const ask = (name: string) => text(session.request({ ':authority': name, ':path': '/caf\xe9' }))
    assert.match(await ask('safe.test'), /ambiguous/)
    assert.doesNotMatch(await ask('us.shop.test'), /ambiguous/)
  })

  it('takes a whole URL as the target, but none that hides another name or path in a login', async () => {
    const expectTarget = (path: string, result: string | number) =>
      proxy.expect({ 'http://x.any.test/': result }, { path })
    await expectTarget('http://x.any.test/x', 'a http://x.any.test/x')
    await expectTarget(String.raw`http://x\Admin?@x.any.test/`, 404)
    await expectTarget(String.raw`http://locked.test\@x.any.test/`, 404)
  })

  it('passes other unusual paths on as they are', async () => {
    for (const path of disguises.ORDINARY_PATHS)
      await proxy.expect({ [`safe.test${path}`]: `a ${path}` })
    await proxy.expect({
      'us.shop.test//API/%zz%0a': 'b //API/%zz%0a',
      'us.shop.test/s/%2F': 'b /%2F',
    })
  })

  it('answers challenges and the health path before all other rules', async () => {
    for (const name of ['locked.test', 'www.shop.test', 'eu.shop.test'])
      assert.equal(
        (await proxy.ask(`http://${name}${CHALLENGE}/a-B_1`)).body,
        'a-B_1.thumb-print_1',
      )
    await proxy.expect({
      [`http://unknown.test${CHALLENGE}/a`]: 404,
      [`shop.test${CHALLENGE}/a.b`]: `a ${CHALLENGE}/a.b`,
      [`http://[::1]${HEALTH_PATH}`]: 200,
      [`http://locked.test${HEALTH_PATH}`]: 200,
    })
  })

  it("replaces a visitor's forwarding headers, and opens no HTTP/2 tunnel", async () => {
    const headers = { ...ALL_HEADERS, upgrade: 'h2c', connection: 'upgrade, X-Real-IP' }
    const { connection, ...seen } = (await proxy.echo('shop.test/', { headers })).headers
    assert.doesNotMatch(connection ?? '', /real-ip/i)
    assert.deepEqual(seen, {
      ...toHeaders(ORDINARY_HEADERS),
      host: 'shop.test',
      'x-real-ip': proxy.gateway,
      'x-forwarded-for': proxy.gateway,
      'x-forwarded-proto': 'https',
      'x-forwarded-host': 'shop.test',
      'x-forwarded-port': '443',
    })
    assert.equal((await proxy.echo('http://plain.test:81/only')).headers['x-forwarded-port'], '81')
  })

  it('speaks HTTP/2, but offers no WebSockets over it', async (t) => {
    const session = proxy.openHttp2(t)
    const [settings] = await once(session, 'remoteSettings')
    assert.equal(settings.enableConnectProtocol, false)
    const body = await text(session.request({ ':authority': 'shop.test', ':path': '/api/x?q' }))
    assert.equal(JSON.parse(body).url, '/x?q')
  })

  it('takes a large upload with a large cookie', async () => {
    const sent = {
      method: 'PUT',
      body: Buffer.alloc(50e6),
      headers: { cookie: 'c'.repeat(20_000) },
    }
    assert.equal((await proxy.echo('shop.test/', sent)).bytes, 50e6)
  })

  it('reuses a connection only for GET, and not for long', async () => {
    const peer = async (method = 'GET') => (await proxy.echo('shop.test/', { method })).peer
    await eventually(async () => assert.equal(await peer(), await peer()))
    const first = await peer()
    await eventually(async () => {
      for (let n = 0; n < 10; n++) assert.notEqual(await peer(), first)
    })
    assert.notEqual(await peer('POST'), await peer('POST'))
  })

  it('repeats a GET that got no answer, but never a POST', async () => {
    await proxy.expect({ 'shop.test/drop': 502 }, { method: 'POST' })
    await proxy.expect({ 'shop.test/drop': 'a /drop' })
    assert.deepEqual(proxy.a.dropped, ['POST', 'GET'])
  })
})

describe('the real proxy behind a load balancer', () => {
  const load = (via: 'x-forwarded-for' | 'proxy-protocol', range: string, hidden = '10.9.9.0/24') =>
    proxy.load({
      routes: [
        proxy.route('shop.test'),
        proxy.route('shop.test/lan', { allow: ['10.0.0.0/8', `${proxy.gateway}/32`] }),
      ],
      certificates,
      hiddenRanges: [hidden],
      settings: {
        ...SETTINGS,
        ports: { http: 81, https: 444 },
        trustedProxies: { via, ranges: [range, '203.0.113.0/24'] },
      },
    })
  const forwarded = (list: string) => ({
    headers: { 'x-forwarded-for': list, 'x-forwarded-proto': 'https' },
  })

  /** Those of `ALL_HEADERS` that reach the app, without the ones that the proxy sets. */
  const listPassed = async (sent = {}) => {
    const headers = { ...ALL_HEADERS, 'x-forwarded-for': '198.51.100.2' }
    const seen = (await proxy.echo('shop.test/', { headers, ...sent })).headers
    return Object.fromEntries(Object.entries(seen).filter(([, value]) => value === '198.51.100.1'))
  }

  it("passes on a trusted proxy's address headers, but no path and no other spelling", async () => {
    await load('x-forwarded-for', `${proxy.gateway}/32`)
    assert.deepEqual(await listPassed(), toHeaders([...ADDRESS_HEADERS, ...ORDINARY_HEADERS]))
  })

  it('takes the last untrusted address of X-Forwarded-For, and does not redirect in a loop', async () => {
    await load('x-forwarded-for', `${proxy.gateway}/32`)
    const { headers } = await proxy.echo(
      'http://shop.test/lan',
      forwarded('198.51.100.1, 10.0.0.1, 203.0.113.1'),
    )
    assert.deepEqual(
      [headers['x-forwarded-for'], headers['x-forwarded-proto']],
      ['10.0.0.1', 'https'],
    )
    for (const list of [
      '10.0.0.1, 198.51.100.1',
      '10.0.0.1, 2001:db8::1',
      '10.0.0.1, unknown',
      '10.9.9.1',
    ])
      await proxy.expect({ 'shop.test/lan': 403 }, forwarded(list))
    await proxy.expect({ 'http://shop.test/': '308 https://shop.test/' })
  })

  it('takes the address of the PROXY protocol', async () => {
    await load('proxy-protocol', `${proxy.gateway}/32`)
    const from = (address: string, port: number) => ({
      preamble: `PROXY TCP4 ${address} 203.0.113.1 5000 ${port}\r\n`,
    })
    await proxy.expect(
      { 'shop.test/lan': 'a /lan', 'http://shop.test/': 'a /' },
      from('10.0.0.1', 443),
    )
    await proxy.expect(
      { 'shop.test/lan': 403, 'http://shop.test/': '308 https://shop.test/' },
      { ...from('198.51.100.1', 80), ...forwarded('10.0.0.1') },
    )
    assert.deepEqual(await listPassed(from('10.0.0.1', 443)), toHeaders(ORDINARY_HEADERS))
    assert.ok('true-client-ip' in (await listPassed(from('203.0.113.7', 443))))
  })

  for (const via of ['x-forwarded-for', 'proxy-protocol'] as const) {
    it(`believes neither a stranger nor a hidden visitor (${via})`, async () => {
      const redirected = { 'http://shop.test:81/': '308 https://shop.test:444/' }
      await load(via, '198.51.100.0/24')
      await proxy.expect({ ...redirected, 'shop.test/lan': 'a /lan' }, forwarded('198.51.100.1'))
      await load(via, '0.0.0.0/0', `${proxy.gateway}/32`)
      await proxy.expect({ ...redirected, 'shop.test/lan': 403 }, forwarded('10.0.0.1'))
      assert.deepEqual(await listPassed(), toHeaders(ORDINARY_HEADERS))
    })
  }
})
