// @test tier=slow needs=docker
// The real proxy with each pair of a route's keys, and with two releases behind it.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import type { ProxiedRoute } from '../../../src/network/ingress/check-input.ts'
import { ROUTE_KEY_LIST } from '../../../src/spec/ingress/route-keys.ts'
import { docker, sweep } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, SETTINGS, USERS } from './inputs.ts'

const NAME = 'sntest-haproxypairs'
const SLOTS = ['1', '2', '3']
const certificates = new Map([['*.shop.test', issue('*.shop.test')]])
const INNER = issue('app.test')

let proxy: TestProxy
const ports = { plain: 0, https: 0, h2c: 0 }
const requests: string[] = []

/** The app in slot N has only the style sheet N.css. */
const serve = (slot: string) => (request: IncomingMessage, response: ServerResponse) => {
  const { url = '', headers } = request
  requests.push(`${slot} ${url}`)
  const isMissing = url.endsWith('.css') && !url.endsWith(`/${slot}.css`)
  response.writeHead(isMissing ? 404 : 200, {
    'content-type': 'text/css',
    'x-slot': slot,
    'x-path': url,
    'x-cookie': headers.cookie ?? 'none',
  })
  response.end('x'.repeat(2_000))
}

before(async () => {
  proxy = await startProxy(NAME)
  await proxy.addAddresses()
  for (const slot of SLOTS) {
    const servers = {
      plain: createServer(serve(slot)),
      https: createTlsServer({ cert: INNER.chain, key: INNER.key }, serve(slot)),
      h2c: createHttp2Server(serve(slot) as never),
    }
    for (const [kind, server] of Object.entries(servers) as [
      keyof typeof ports,
      typeof servers.plain,
    ][]) {
      server.on('connection', (socket) => socket.unref())
      await once(server.listen(ports[kind], proxy.addressOf(slot)).unref(), 'listening')
      ports[kind] = (server.address() as AddressInfo).port
    }
  }
})
after(() => sweep(NAME))

/** The service's address leads to slot 1, its outdated release to 2, and its current one to 3. */
const toRoute = (url: string, keys: Partial<ProxiedRoute> = {}): ProxiedRoute =>
  proxy.route(url, {
    owner: 'shop/web',
    port: ports[keys.protocol ?? 'plain'],
    address: proxy.addressOf('1'),
    replicas: SLOTS.map((slot) => ({ slot, address: proxy.addressOf(slot) })),
    releases: { outdated: proxy.addressOf('2'), current: proxy.addressOf('3') },
    ...keys,
  })

/** Nothing listens there. */
const NOWHERE = '127.0.0.9'

type Visit = (
  path?: string,
  sent?: Parameters<TestProxy['ask']>[1],
  name?: string,
) => ReturnType<TestProxy['ask']>
type KeyCase = {
  keys(name: string): Partial<ProxiedRoute>
  check(visit: Visit, name: string): Promise<unknown>
}

const expectHeader =
  (name: string, expected: RegExp): KeyCase['check'] =>
  async (visit) => {
    for (const path of ['page', '3.css'])
      assert.match(`${(await visit(path)).headers[name]}`, expected, path)
  }
const served: KeyCase['check'] = async () => {}

const KEYS: Record<string, KeyCase> = {
  strip_path: {
    keys: () => ({ strip_path: true }),
    check: expectHeader('x-path', /^\/(page|3\.css)$/),
  },
  redirect_from: {
    keys: (name) => ({ redirect_from: [`www-${name}`] }),
    check: async (visit, name) =>
      assert.equal((await visit('page', {}, `www-${name}`)).location, `https://${name}/app/page`),
  },
  users: {
    keys: () => ({ users: USERS }),
    check: async (visit) => {
      for (const path of ['page', '3.css'])
        assert.equal((await visit(path, { auth: 'ann:wrong' })).status, 401)
    },
  },
  allow: {
    keys: () => ({ allow: ['198.51.100.0/24'] }),
    check: async (visit) => {
      const headers = { 'x-forwarded-for': '203.0.113.1' }
      for (const path of ['page', '3.css'])
        assert.equal((await visit(path, { headers })).status, 403)
    },
  },
  sticky: {
    keys: () => ({ sticky: true }),
    check: async (visit) => {
      const { headers } = await visit()
      const name = `${headers['set-cookie']}`.split('=')[0]
      assert.match(`${headers['set-cookie']}`, new RegExp(`=${headers['x-slot']};`))
      for (const slot of SLOTS)
        for (const [path, method] of [
          ['page', 'GET'],
          ['page', 'POST'],
          ['logo.png', 'GET'],
        ]) {
          const { headers: got } = await visit(path, {
            method: method!,
            headers: { cookie: `a=b; ${name}=${slot}` },
          })
          assert.deepEqual(
            [got['x-slot'], got['x-cookie'], got['set-cookie']],
            [slot, 'a=b', undefined],
          )
        }
    },
  },
  outage_page: {
    keys: () => ({ outage_page: 'back soon' }),
    check: async (visit, name) => {
      for (const method of ['GET', 'POST']) {
        const { status, body, headers } = await visit(
          'page',
          { method, headers: { 'accept-encoding': 'identity' } },
          `down-${name}`,
        )
        assert.deepEqual([status, body, headers['cache-control']], [503, 'back soon', 'no-store'])
      }
    },
  },
  access_log: {
    keys: () => ({ access_log: true }),
    check: (_, name) =>
      eventually(async () =>
        assert.match(await docker('logs', NAME), new RegExp(`${name}.*3\\.css`)),
      ),
  },
  hsts: {
    keys: () => ({ hsts: true }),
    check: expectHeader('strict-transport-security', /max-age/),
  },
  response_headers: {
    keys: () => ({ response_headers: { 'X-Own': 'yes', 'Cache-Control': 'max-age=9' } }),
    check: expectHeader('x-own', /^yes$/),
  },
  compress: { keys: () => ({ compress: true }), check: expectHeader('content-encoding', /gzip/) },
  protocol: { keys: () => ({ protocol: 'https' }), check: served },
  'protocol h2c': { keys: () => ({ protocol: 'h2c' }), check: served },
}

describe('two keys of a route', () => {
  const names = Object.keys(KEYS)
  const pairs = names
    .flatMap((first, index) => names.slice(index + 1).map((second) => [first, second] as const))
    .filter(([first]) => first !== 'protocol')
  const nameOf = (index: number): string => `p${index}.shop.test`

  before(() => {
    const routes = pairs.flatMap((pair, index) => {
      const [name, nowhere] = [nameOf(index), { slot: '1', address: NOWHERE }]
      const keysFor = (own: string) => Object.assign({}, ...pair.map((key) => KEYS[key]!.keys(own)))
      return [
        toRoute(`${name}/app`, keysFor(name)),
        toRoute(`down-${name}/app`, {
          ...keysFor(`down-${name}`),
          address: NOWHERE,
          replicas: [nowhere],
        }),
      ]
    })
    const trustedProxies = { via: 'x-forwarded-for' as const, ranges: [`${proxy.gateway}/32`] }
    return proxy.load({ certificates, routes, settings: { ...SETTINGS, trustedProxies } })
  })

  it('are all here, but for the certificate, which is of the name', () =>
    assert.deepEqual(
      ROUTE_KEY_LIST.map(({ name }) => name).filter((name) => !names.includes(name)),
      ['certificate'],
    ))

  for (const [index, pair] of pairs.entries())
    it(`work together: ${pair.join(' and ')}`, async () => {
      const name = nameOf(index)
      const visit: Visit = (path = 'page', { headers, ...sent } = {}, host = name) =>
        proxy.ask(`${host}/app/${path}`, {
          auth: 'ann:secret',
          headers: { 'x-forwarded-for': '198.51.100.1', 'accept-encoding': 'gzip', ...headers },
          ...sent,
        })
      for (const [path, method] of [
        ['page', 'GET'],
        ['page', 'POST'],
        ...SLOTS.map((slot) => [`${slot}.css`, 'GET']),
      ])
        assert.equal((await visit(path, { method: method! })).status, 200, `${method} ${path}`)
      for (const key of pair) await KEYS[key]!.check(visit, name)
    })
})

describe('a file that the first replica lacks', () => {
  const trace = async (route: ProxiedRoute, path: string, sent = {}) => {
    await proxy.load({ routes: [route] })
    requests.length = 0
    const { status } = await proxy.ask(`http://shop.test/${path}`, sent)
    return `${requests.map((line) => line[0])} ${status}`
  }

  it('is looked for in the outdated release, and then in the current one', async () => {
    const route = toRoute('http://shop.test')
    assert.equal(await trace(route, '2.css'), '1,2 200')
    assert.equal(await trace(route, '4.css'), '1,2,3 404')
    assert.equal(await trace(route, '2.css', { method: 'POST' }), '1 404')
  })

  it('is asked for once more outside of an update', async () => {
    const releases = { outdated: NOWHERE, current: proxy.addressOf('1') }
    assert.equal(await trace(toRoute('http://shop.test', { releases }), '4.css'), '1,1 404')
  })

  it('is found for a sticky visitor, who keeps the replica', async () => {
    await proxy.load({ routes: [toRoute('http://shop.test', { sticky: true })] })
    const name = `${(await proxy.ask('http://shop.test/')).headers['set-cookie']}`.split('=')[0]
    for (const slot of SLOTS)
      for (const file of new Set([slot, '2', '3'])) {
        const { status, headers } = await proxy.ask(`http://shop.test/${file}.css`, {
          headers: { cookie: `${name}=${slot}` },
        })
        assert.deepEqual([status, headers['set-cookie']], [200, undefined])
      }
  })
})

it('a sticky visitor who returns over HTTP by a POST from another site gets no new cookie', async () => {
  await proxy.load({ routes: [toRoute('http://shop.test', { sticky: true })] })
  const post = async (headers: Record<string, string>) =>
    (await proxy.ask('http://shop.test/', { method: 'POST', headers })).headers['set-cookie']
  assert.equal(await post({ origin: 'https://pay.test' }), undefined)
  assert.match(`${await post({})}`, /SameSite=Lax/)
})
