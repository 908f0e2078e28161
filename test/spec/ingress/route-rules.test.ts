import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createRouteCheck,
  findPublishedPort,
  findRoutingObstacle,
} from '../../../src/spec/ingress/check-routes.ts'
import { planRoutes } from '../../../src/spec/ingress/plan-routes.ts'
import { toProxyPem, weighHash } from '../../../src/spec/ingress/proxy-accepts.ts'
import {
  resolveRoutes,
  type ServiceRoute,
  withAges,
} from '../../../src/spec/ingress/resolve-routes.ts'
import { findRouteConflict } from '../../../src/spec/ingress/route-conflicts.ts'
import {
  type IngressTexts,
  listInvalidSettings,
  parseIngressSettings,
} from '../../../src/spec/ingress/settings.ts'
import { toRoute } from '../../network/ingress/inputs.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { network, on } from '../../scheduler/addresses/fixtures.ts'
import { HASHES, issue } from './secrets.ts'

const route = (url: string, more: Partial<ServiceRoute> = {}): ServiceRoute => ({
  ...toRoute(url),
  project: 'shop',
  service: 'web',
  since: 1,
  ...more,
})
const own = (chain: string) => ({ certificate: { chain, key: '' } })
const publishing = (port: string) =>
  spec({ host: { PortBindings: { [port]: [{ HostPort: port.split('/')[0]! }] } } })

describe('routes that both sides of a partition have stored', () => {
  const listServed = (...routes: ServiceRoute[]): string[] =>
    resolveRoutes(routes).served.map(({ project, name, path }) => `${project} ${name}${path}`)
  const blog = (url: string) => route(url, { project: 'blog', since: 0 })

  test('have the same winner on every host, also at the same age', () => {
    const rivals = ['blog', 'shop', 'wiki'].map((project) => route('a.test', { project }))
    for (const order of [rivals, rivals.toReversed()])
      assert.deepEqual(listServed(...order), ['blog a.test'])
  })

  test('lose with a guarded route only those of its service that would serve its path', () => {
    const others = [
      route('a.test'),
      route('a.test/ad'),
      route('c.test'),
      route('a.test/x', { project: 'wiki' }),
    ]
    const kept = ['shop a.test/ad', 'shop c.test', 'wiki a.test/x']
    const loser = (url: string, more = {}) => route(url, { redirect_from: ['b.test'], ...more })
    for (const winner of ['b.test', 'b.test/x/admin'])
      assert.deepEqual(
        listServed(blog(winner), loser('a.test/x/admin', { allow: [] }), ...others),
        [`blog ${winner}`, ...kept],
      )
    assert.ok(
      listServed(blog('b.test'), loser('a.test/x/admin'), ...others).includes('shop a.test'),
    )
  })

  test('keep the shorter route if the winner serves the guarded path itself', () => {
    const routes = [blog('a.test/admin'), route('a.test/admin', { users: [] }), route('a.test')]
    assert.deepEqual(listServed(...routes), ['blog a.test/admin', 'shop a.test'])
  })

  test('lose the shorter route if the guarded one has lost for its certificate', () => {
    const winner = { ...blog('a.test/blog'), ...own('A') }
    const guarded = route('a.test/admin', { users: [], ...own('B') })
    assert.deepEqual(listServed(winner, guarded, route('a.test')), ['blog a.test/blog'])
  })

  test('are as old as their own URL', () => {
    const routes = ['a.test/x', 'b.test/x', 'a.test/y'].map((url) => route(url))
    assert.deepEqual(
      withAges(routes, [route('a.test/x')], 9).map(({ since }) => since),
      [1, 9, 9],
    )
  })
})

describe('two routes', () => {
  const conflictOf = (added: ServiceRoute, other: ServiceRoute) =>
    Object.values(findRouteConflict(added, other, 'blog/web') ?? {}).join(': ')

  test('may share nothing, or a name with one certificate', () => {
    assert.equal(conflictOf(route('a.test'), route('b.test')), '')
    for (const other of [{}, own('A')])
      assert.equal(conflictOf(route('a.test', own('A')), route('a.test/x', other)), '')
    assert.match(conflictOf(route('a.test', own('A')), route('a.test/x', own('B'))), /^certificate/)
  })

  test('that share a redirected name are refused at the key that has it', () => {
    const redirecting = route('a.test', { redirect_from: ['b.test'] })
    assert.match(conflictOf(route('b.test'), redirecting), /^url: .*redirects it to a\.test/)
    assert.match(conflictOf(redirecting, route('b.test')), /^redirect_from: .*by blog\/web; /)
  })
})

describe('the plan of routes', () => {
  const plan = (
    routes: ServiceRoute[],
    { stored = [] as ServiceRoute[], texts = {} as IngressTexts, publisher = '', more = {} } = {},
  ): string => {
    const services = new Map(publisher ? [[publisher, { spec: publishing('80/tcp') }]] : [])
    const surroundings = { stored, services, settings: parseIngressSettings(texts), nowMs: 5 }
    return planRoutes(surroundings, 'shop', { routes: { web: routes }, ...more })
      .problems.map(({ key, message }) => `${key}: ${message}`)
      .join('\n')
  }
  const PRIVATE = { texts: { acme_directory: 'https://ca.test/dir' } }

  test('refuses a wildcard that nobody can sign', () => {
    assert.match(plan([route('*.example.com')]), /^url: .*only by DNS-01/)
    assert.match(plan([route('*.a.test')], PRIVATE), /only by DNS-01/)
    const acme_dns = { provider: 'a', environment: {} }
    assert.equal(plan([route('*.example.com')], { more: { acme_dns } }), '')
    assert.equal(plan([route('*.example.com', own('A')), route('*.example.com/x')]), '')
    assert.equal(plan([route('http://*.example.com'), route('*.a.test')]), '')
  })

  test('refuses a name without a dot, unless a private authority signs it', () => {
    assert.match(plan([route('shop')]), /^url: no public authority/)
    assert.match(plan([route('a.test', { redirect_from: ['shop'] })]), /^redirect_from: no public/)
    assert.equal(plan([route('shop')], PRIVATE) + plan([route('example.com')]), '')
  })

  test('advises --remove-orphans only for a service of the project that is not in this up', () => {
    const advises = (text: string) => [text !== '', text.includes('--remove-orphans')]
    const against = (more: object) => plan([route('a.test')], { stored: [route('a.test', more)] })
    assert.deepEqual(advises(against({ service: 'old' })), [true, true])
    assert.deepEqual(advises(against({ project: 'blog' })), [true, false])
    assert.deepEqual(advises(plan([route('a.test'), route('a.test')])), [true, false])
  })

  test("minds a published port only if it adds a route, and not the proxies' own", () => {
    assert.match(plan([route('a.test')], { publisher: 'blog/web' }), /needs port 80/)
    assert.equal(plan([route('a.test')], { publisher: 'serfnode-ingress/proxy' }), '')
    assert.equal(plan([], { publisher: 'blog/web' }), '')
    assert.equal(findPublishedPort(publishing('443/udp'), [443]), undefined)
  })
})

describe('a route', () => {
  test('may have 200 ranges', () => {
    const check = (count: number) =>
      createRouteCheck(0)(route('a.test', { allow: Array(count).fill('10.0.0.0/8') })).length
    assert.deepEqual([check(200), check(201)], [0, 1])
  })

  test('needs a network with IPv4, also in the service whose network it shares', () => {
    const sharing = on()
    sharing.networking = { ...sharing.networking!, attachments: [], namespaces: { network: 'vpn' } }
    const withoutIpv4 = on(network({ enable_ipv4: false }))
    assert.equal(findRoutingObstacle(on(network({ enable_ipv4: true })), {}), undefined)
    assert.match(findRoutingObstacle(withoutIpv4, {}) ?? '', /add one with IPv4/)
    assert.match(findRoutingObstacle(sharing, { vpn: withoutIpv4 }) ?? '', /network of vpn.*IPv4/)
    assert.equal(findRoutingObstacle(sharing, { vpn: on() }), undefined)
    assert.equal(findRoutingObstacle(sharing, {}), undefined)
  })

  test("gets no certificate with another one's key", () => {
    assert.equal(toProxyPem({ chain: issue('a.test').leaf, key: issue('a.test').key }), undefined)
  })

  test('weighs a hash by its cost or rounds', () => {
    assert.deepEqual(Object.values(HASHES).map(weighHash), [1, 1, 1.2])
  })
})

describe('the settings of ingress', () => {
  test('trust one address of either family, by X-Forwarded-For unless they say otherwise', () => {
    assert.deepEqual(parseIngressSettings({ trusted_proxies: '10.0.0.5,fd00::1' }).trustedProxies, {
      ranges: ['10.0.0.5/32', 'fd00::1/128'],
      via: 'x-forwarded-for',
    })
  })

  test('leave IPv6 off for "off"', () => {
    assert.equal(parseIngressSettings({ ingress_ipv6: 'off' }).hasIpv6, false)
  })

  test('refuse a directory that is no URL, and an empty authority', () => {
    assert.equal(listInvalidSettings({ acme_directory: 'https://[ca', acme_ca: '' }).length, 2)
  })
})
