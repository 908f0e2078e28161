import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { mayRun } from '../../../src/scheduler/ingress/earlier-guards.ts'
import { computeProxyDigest } from '../../../src/scheduler/ingress/proxy-digest.ts'
import { readRoutes } from '../../../src/scheduler/ingress/routes.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { isGuarded } from '../../../src/spec/ingress/routes.ts'
import { toIngressView } from '../../../src/views/ingress-view.ts'
import { openRoutedHost, routed } from './routed-host.ts'

const ALLOW = 'allow: [192.0.2.1]'
const guarded = (url: string): string => `{ url: ${url}, ${ALLOW} }`

describe('a way past the guard of a route', () => {
  test('by a published port is refused, also that of the service whose network it has', async (t) => {
    const { refuses } = await openRoutedHost(t)
    const reason = /ports: every host would serve https:..a.test .* expose: \["3000"\]/
    await refuses(routed('web', guarded('a.test'), 'image: app, ports: ["8080:3000"]'), reason)
    const joiner = routed('web', guarded('a.test'), 'image: app, network_mode: "service:vpn"')
    await refuses(`${joiner}  vpn: { image: other, ports: ["3000"] }\n`, /services.vpn.ports/)
  })

  test('is no port on the loopback, and no other port', async (t) => {
    const { up } = await openRoutedHost(t)
    await up(
      routed(
        'web',
        `{ url: a.test, port: 3000, ${ALLOW} }`,
        'image: app, ports: ["127.0.0.1:8080:3000", "2222:22", "3000:3000/udp"]',
      ),
    )
  })

  test('by a rollback to a release with that port is refused', async (t) => {
    const { up, sim } = await openRoutedHost(t)
    for (const file of [
      routed('web', 'a.test', 'image: app, ports: ["8080:3000"]'),
      routed('web', guarded('a.test')),
    ]) {
      await up(file)
      sim.run(10_000)
    }
    const rollBack = () => sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
    assert.throws(rollBack, /publishes port 3000, past the guard of https:..a.test/)
  })

  for (const [other, alias] of [
    ['b.test', 'b.test/admin'],
    ['{ url: a.test/api, strip_path: true }', 'a.test/api/admin'],
  ])
    test(`by the route ${other} is refused, until that URL has a guard too`, async (t) => {
      const { up, refuses } = await openRoutedHost(t)
      const routes = `a.test, ${guarded('a.test/admin')}, ${other}`
      await refuses(
        routed('web', `[${routes}]`),
        new RegExp(`${alias} would serve https://a.test/admin`),
      )
      await up(routed('web', `[${routes}, ${guarded(alias!)}]`))
    })

  test('is no other name beside a guarded name, and no path that does not lead there', async (t) => {
    const { up } = await openRoutedHost(t)
    await up(routed('web', `[${guarded('a.test')}, b.test/shop, ${guarded('c.test/admin')}]`))
  })
})

describe('another route is no way past a guard', () => {
  for (const [title, routes] of [
    ['on a whole name', `${guarded('a.test')}, b.test`],
    ['at another port', `${guarded('a.test/admin')}, { url: b.test, port: 9 }`],
    [
      'whose path the app does not see',
      `{ url: a.test/admin, strip_path: true, ${ALLOW} }, b.test`,
    ],
  ])
    test(`${title}`, async (t) =>
      void (await (await openRoutedHost(t)).up(routed('web', `[${routes}]`))))
})

describe('a guard that an update removes', () => {
  const update = async (
    t: TestContext,
    before: string,
    after: string,
    keys = 'image: app, user: new',
  ) => {
    const host = await openRoutedHost(t)
    const { up, sim, table } = host
    await up(routed('web', before))
    sim.run(10_000)
    await up(routed('web', after, keys))
    const listGuarded = (): string[] =>
      readRoutes(table, sim.host('h1').view!.state)
        .filter(isGuarded)
        .map(({ name, path }) => name + path)
    return { ...host, listGuarded, digest: () => computeProxyDigest(table, sim.host('h1').view!) }
  }

  for (const [before, after, held] of [
    [guarded('a.test'), 'a.test', 'a.test'],
    [`[a.test, ${guarded('a.test/admin')}]`, 'a.test', 'a.test/admin'],
    [guarded('a.test'), 'b.test', 'b.test'],
    [`[${guarded('a.test')}, b.test]`, '[a.test, b.test]', 'a.test'],
    [guarded('a.test'), '[a.test, b.test]', 'a.test'],
    [`[${guarded('a.test')}, b.test]`, '[b.test, c.test]', 'c.test'],
  ] as const)
    test(`holds at ${held} while the old release runs, and again after a rollback`, async (t) => {
      const { sim, listGuarded, digest, up } = await update(t, before, after)
      const during = digest()
      assert.deepEqual(listGuarded(), [held])
      sim.run(20_000)
      assert.deepEqual([listGuarded(), digest() === during], [[], false])
      await up(routed('web', after, 'image: app, user: new'))
      sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
      sim.run(20_000)
      assert.deepEqual(listGuarded(), [held])
    })

  test('shows at its URL for as long as it holds', async (t) => {
    const kept = guarded('c.test')
    const { table, sim } = await update(t, `[${guarded('a.test')}, ${kept}]`, `[a.test, ${kept}]`)
    const listHeld = () =>
      toIngressView(table, sim.host('h1').view!, 0)?.urls.map((url) => url.earlier_guard)
    assert.deepEqual(listHeld(), [true, undefined])
    sim.run(20_000)
    assert.deepEqual(listHeld(), [undefined, undefined])
  })

  test('gives way at once to a new guard', async (t) => {
    const { table, sim } = await update(t, guarded('a.test'), '{ url: a.test, allow: [192.0.2.2] }')
    const [route] = readRoutes(table, sim.host('h1').view!.state)
    assert.deepEqual(route?.allow, ['192.0.2.2/32'])
  })

  test('leaves the keys of the new route to its own path', async (t) => {
    const after = '{ url: a.test, redirect_from: [www.a.test] }'
    const { table, sim } = await update(t, `[a.test, ${guarded('a.test/admin')}]`, after)
    const routes = readRoutes(table, sim.host('h1').view!.state)
    assert.deepEqual(
      routes.map(({ path, redirect_from, allow, users }) => [path, redirect_from, allow, users]),
      [
        ['', ['www.a.test'], undefined, undefined],
        ['/admin', undefined, ['192.0.2.1/32'], undefined],
      ],
    )
  })

  test('holds while any host reports a container of its release', () => {
    const endpoint = (service: string, version: string) => ({
      claims: {},
      network: { endpoints: [{ id: `${service}/1/${version}`, service }] },
    })
    const claim = (service: string, version: string) => ({
      claims: { [`${service}/1`]: { report: { version } } },
    })
    const runsOn = (host: object) =>
      mayRun('shop/web', 'old', { services: new Map(), hosts: new Map([['h2', host]]) } as never)
    for (const host of [endpoint, claim])
      assert.deepEqual(
        [host('shop/web', 'old'), host('shop/web', 'new'), host('shop/web2', 'old')].map(runsOn),
        [true, false, false],
      )
  })

  test('goes at once if the containers stay', async (t) =>
    assert.deepEqual(
      (await update(t, guarded('a.test'), 'a.test', 'image: app')).listGuarded(),
      [],
    ))
})

describe('a service in trusted_proxies', () => {
  const web = (keys = '') => routed('web', 'a.test', `image: app${keys}`)
  const tunnel = (keys = '') => `  tunnel: { image: other${keys} }\n`
  const ALONE = `${tunnel(', networks: [own]')}networks: { own: {} }\n`
  const IMPOSTOR =
    /shop\/web could pose as the trusted proxy shop\/tunnel on the network shop_default/

  test('is refused beside a service that can take its address', async (t) => {
    const { up, actions } = await openRoutedHost(t)
    await up(web() + tunnel())
    await assert.rejects(actions.updateSettings({ trusted_proxies: 'shop/tunnel' }), IMPOSTOR)
    for (const keys of ['privileged: true', 'cap_add: [NET_ADMIN]']) {
      await up(web(`, cap_drop: [NET_RAW], ${keys}`) + tunnel())
      await assert.rejects(actions.updateSettings({ trusted_proxies: 'shop/tunnel' }), IMPOSTOR)
    }
    await up(web(', cap_drop: [NET_RAW], cap_add: [CHOWN]') + tunnel())
    await actions.updateSettings({ trusted_proxies: 'shop/tunnel' })
  })

  test('may share an internal network, from which it cannot call its host', async (t) => {
    const { up, actions } = await openRoutedHost(t)
    const networks = 'networks: { own: {}, back: { internal: true } }\n'
    await up(web(', networks: [default, back]') + tunnel(', networks: [own, back]') + networks)
    await actions.updateSettings({ trusted_proxies: 'shop/tunnel' })
  })

  test('gets no such neighbor from an up', async (t) => {
    const { up, actions, sim, specOf } = await openRoutedHost(t)
    await up(web() + ALONE)
    sim.run(10_000)
    await actions.updateSettings({ trusted_proxies: 'shop/tunnel' })
    const { networking } = specOf('web')
    await assert.rejects(
      actions.up('shop', { tunnel: { ...specOf('tunnel'), networking } }, {}),
      IMPOSTOR,
    )
  })
})
