import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { contains, overlaps, prefixLength } from '../../../src/lib/ip.ts'
import { localAssignments } from '../../../src/scheduler/assignments.ts'
import { applyProject, scaleServices } from '../../../src/scheduler/desired-state.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { createSimulation } from '../simulation.ts'
import {
  addressOf,
  assertConsistent,
  assertRefused,
  NET,
  NEXT,
  network,
  networkOf,
  on,
  problemsOf,
  setRoutes,
  sliceOf,
  topologyOf,
  withSubnet,
} from './fixtures.ts'

const deploy = (services: Parameters<ReturnType<typeof createSimulation>['up']>[1], hosts = 2) => {
  const sim = createSimulation(hosts)
  sim.up('h1', services)
  sim.run(4_000)
  return sim
}

describe('a subnet from the pool', () => {
  test('is a /21 that avoids the routes of every host', () => {
    const first = networkOf(deploy({ web: on() })).layout.subnet
    assert.deepEqual([contains('10.208.0.0/12', first), prefixLength(first)], [true, 21])
    for (const route of [first.replace('/21', '/24'), '10.0.0.0/8']) {
      const sim = createSimulation(2)
      setRoutes(sim, 'h2', [route])
      sim.up('h1', { web: on() })
      assert.equal(overlaps(route, networkOf(sim).layout.subnet), false)
    }
  })

  test('names what fills a pool, and the setting', () => {
    const subnet_pool = '10.9.0.0/20'
    const sim = deploy({ web: on(network({ subnet_pool })) })
    sim.up('h1', { api: on(network({ name: 'shop_back', subnet_pool })) })
    assertRefused(
      sim,
      { db: on(network({ name: 'shop_data', subnet_pool })) },
      /^network shop_data: no subnet is free in 10.9.0.0\/20, because of the network shop_.*x-serfnode.subnet_pool$/,
    )
  })

  test('leaves room for a subnet that the same file names', () => {
    const usual = networkOf(deploy({ web: on() })).layout.subnet
    const sim = deploy({ web: on(), db: on(withSubnet(usual, {}, 'shop_back')) })
    assert.equal(networkOf(sim, 'shop_back').layout.subnet, usual)
    assertConsistent(sim)
  })

  test('has a /64 of unique local addresses with enable_ipv6', () => {
    const sim = deploy({ web: on(network({ enable_ipv6: true })) })
    const { layout, addresses } = networkOf(sim)
    assert.match(layout.ipv6!.subnet, /^fd.*\/64$/)
    assert.ok(contains(layout.ipv6!.subnet, addresses.get('shop/web')!.ipv6!))
  })
})

describe("a file's subnet", () => {
  for (const length of [8, 16, 24, 27, 28]) {
    test(`works as a /${length}`, () => {
      const definition = withSubnet(`10.0.0.0/${length}`)
      const db = on(definition, {}, { ipv4_address: '10.0.0.14' })
      const sim = deploy({ web: on(definition, { replicas: 2 }), db })
      assert.deepEqual([sim.where('web').length, sim.where('db').length], [2, 1])
      assert.deepEqual(
        [addressOf(sim, 'db'), networkOf(sim).layout.gateway],
        ['10.0.0.14', '10.0.0.1'],
      )
      assertConsistent(sim)
    })
  }

  for (const ip_range of ['10.5.1.0/24', '10.5.1.0/29']) {
    test(`gives out only addresses of the ip_range ${ip_range}, and no aux_addresses`, () => {
      const config = { ip_range, gateway: '10.5.0.254', aux_addresses: { printer: '10.5.1.1' } }
      const sim = deploy({ web: on(withSubnet('10.5.0.0/16', config), { replicas: 3 }) })
      const given = [
        addressOf(sim, 'web'),
        ...['h1', 'h2'].flatMap((id) => sliceOf(sim, id)!.addresses),
      ]
      assert.deepEqual(
        given.filter((each) => !contains(ip_range, each) || each === '10.5.1.1'),
        [],
      )
      assert.deepEqual([sim.where('web').length, networkOf(sim).layout.gateway], [3, '10.5.0.254'])
      assertConsistent(sim)
    })
  }

  test('moves whatever of ours has an address that a later up fixes', () => {
    const definition = withSubnet('10.5.0.0/24')
    const sim = deploy({ web: on(definition, { replicas: 2 }) })
    const { router, dockerRange, exportRange } = networkOf(sim).layout
    const { transit } = sliceOf(sim, 'h2')!
    const replica = [...sim.host('h2').containers.values()][0]!.addresses![NET]!
    const ours = [addressOf(sim, 'web'), transit, replica, router, dockerRange, exportRange!]
    const fixed = ours.map((each) => each.replace(/\/.*/, ''))
    const services = fixed.map((ipv4_address, index) => [
      `s${index}`,
      on(definition, {}, { ipv4_address }),
    ])
    sim.up('h1', Object.fromEntries(services))
    sim.run(5_000)
    assert.deepEqual(
      fixed.map((_, index) => addressOf(sim, `s${index}`)),
      fixed,
    )
    assert.equal(sim.where('web').length, 2)
    assertConsistent(sim)
  })

  test('keeps the IPv4 counterpart of a fixed IPv6 address free', () => {
    const config = [{ subnet: '10.5.0.0/24' }, { subnet: 'fd00:5::/120' }]
    const definition = network({ enable_ipv6: true, ipam: { config } })
    const sim = deploy({ web: on(definition) })
    const ipv6_address = networkOf(sim).addresses.get('shop/web')!.ipv6!
    sim.up('h1', { db: on(definition, {}, { ipv6_address }) })
    const holders = [...networkOf(sim).addresses].filter(([, { ipv6 }]) => ipv6 === ipv6_address)
    assert.deepEqual([holders.map(([key]) => key), networkOf(sim).addresses.size], [['shop/db'], 2])
  })

  test('is refused if it collides, is full or is unusable', () => {
    const sim = deploy({ web: on(withSubnet('10.5.0.0/24'), {}, { ipv4_address: '10.5.0.9' }) })
    setRoutes(sim, 'h2', ['192.168.1.0/24'])
    const other = (subnet: string, replicas = 1) => ({
      db: on(withSubnet(subnet, {}, 'shop_back'), { replicas }),
    })
    const fixing = (ipv4_address: string) => ({
      db: on(withSubnet('10.5.0.0/24'), {}, { ipv4_address }),
    })
    assertRefused(
      sim,
      other('192.168.0.0/16'),
      /the route 192.168.1.0\/24 of h2; set another ipam.config.subnet/,
    )
    assertRefused(sim, other('10.5.0.0/16'), /overlaps the network shop_default \(10.5.0.0\/24\)/)
    assertRefused(
      sim,
      other('10.6.0.0/28', 9),
      /10.6.0.0\/28 is full: .* need 14 .* has 10 .*ipam.config.subnet/,
    )
    assertRefused(sim, other('10.6.0.0/30'), /between \/8 and \/29/)
    assertRefused(sim, fixing('10.5.0.9'), /shop\/db cannot have .* which shop\/web has/)
    assertRefused(sim, fixing('10.5.0.1'), /gateway/)
    const last = { ip_range: '10.6.0.255/32', aux_addresses: { nas: '10.6.0.255' } }
    const crowded = on(withSubnet('10.6.0.0/24', last, 'shop_crowded'))
    assertRefused(sim, { db: crowded }, /no address for the gateway/)
    assertRefused(sim, fixing('10.6.0.9'), /outside the subnet/)
    assertRefused(sim, { db: on(network({ name: 'a"b' })) }, /a name has only/)
    sim.up('h1', other('10.6.0.0/28'))
    const scale = () => sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { db: 9 }))
    assert.throws(scale, /is full/)
  })
})

describe('a route that collides with an existing network', () => {
  test('keeps a host that joins away from it, and says so', () => {
    const sim = createSimulation(2)
    sim.host('h2').kill()
    sim.run(10_000)
    sim.up('h1', { web: on(withSubnet('10.5.0.0/24')) })
    sim.host('h2').routes = ['10.5.0.0/16']
    sim.host('h2').boot()
    sim.run(5_000)
    sim.up('h1', { web: on(withSubnet('10.5.0.0/24'), { replicas: 2 }) })
    sim.run(4_000)
    assert.deepEqual([sim.where('web'), topologyOf(sim, 'h2').networks], [['h1', 'h1'], []])
    assert.match(problemsOf(sim, 'h2'), /h2 runs none of its services, .* route 10.5.0.0\/16 of h2/)
    const local = { containers: new Map(), isSaved: () => true }
    const { web } = localAssignments(sim.host('h2').view!, local)['shop']!.services
    assert.equal(web!.networks![NET]!.isUnusable, true)
  })

  test('does not stop the replicas that already run on that host', () => {
    const sim = deploy({ web: on(withSubnet('10.5.0.0/24'), { replicas: 2 }) })
    setRoutes(sim, 'h2', ['10.5.0.0/16'])
    sim.run(4_000)
    assert.deepEqual(sim.where('web'), ['h1', 'h2'])
    assert.match(problemsOf(sim, 'h2'), /overlaps the route 10.5.0.0\/16/)
  })
})

describe('a changed definition', () => {
  const [first, second] = [withSubnet('10.5.0.0/24'), withSubnet('10.6.0.0/24')]

  test('applies to all services of the project, and keeps the subnet if it can', () => {
    const sim = deploy({ web: on(), db: on() })
    const address = addressOf(sim, 'db')
    sim.up('h2', { web: on(network({ internal: true }), NEXT) })
    sim.run(4_000)
    assert.deepEqual(
      [topologyOf(sim).networks[0]?.isInternal, addressOf(sim, 'db')],
      [true, address],
    )
    sim.up('h2', { web: on(second) })
    sim.run(4_000)
    assert.match(addressOf(sim, 'db'), /^10\.6\.0\./)
    assertConsistent(sim)
  })

  test('does not apply with --no-recreate, and a rollback does not undo it', () => {
    const sim = deploy({ web: on(first) })
    const services = { web: on(second, NEXT), db: on(second) }
    sim.on('h1', (table, view) =>
      applyProject(table, view, 'shop', { services }, { recreate: false }),
    )
    assert.equal(networkOf(sim).layout.subnet, '10.5.0.0/24')
    sim.up('h1', services)
    sim.run(4_000)
    sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
    assert.equal(networkOf(sim).layout.subnet, '10.6.0.0/24')
  })

  test('is refused while another project, or a fixed address, depends on the old one', () => {
    const sim = deploy({ web: on(first), db: on(first, {}, { ipv4_address: '10.5.0.9' }) })
    assertRefused(sim, { web: on(second, NEXT) }, /shop\/db cannot have .* outside the subnet/)
    sim.up('h1', { proxy: on(network({ external: true, labels: {} })) }, 'edge')
    assert.match(networkOf(sim).addresses.get('edge/proxy')!.ipv4, /^10\.5\.0\./)
    assertRefused(sim, { web: on({ ...first, internal: true }) }, /in use by edge\/proxy/)
  })

  test('leaves no rollback to a fixed address that is gone', () => {
    const sim = deploy({ db: on(first, {}, { ipv4_address: '10.5.0.9' }) })
    sim.up('h1', { db: on(second, { ...NEXT, image: 'bad' }, { ipv4_address: '10.6.0.9' }) })
    sim.run(4_000)
    assert.deepEqual([addressOf(sim, 'db'), problemsOf(sim)], ['10.6.0.9', ''])
  })

  test("of another project's network is used as it is, unless the file relies on the difference", () => {
    const sim = deploy({ web: on(first) })
    const labels = { 'com.docker.compose.project': 'blog' }
    assertRefused(
      sim,
      { app: on({ ...second, labels }) },
      /shop has made it with the subnet/,
      'blog',
    )
    assertRefused(sim, { app: on(network({ labels, internal: true })) }, /internal: false/, 'blog')
    assertRefused(
      sim,
      { app: on(network({ name: 'gone', external: true })) },
      /is external/,
      'blog',
    )
    sim.up('h1', { app: on(network({ labels })) }, 'blog')
    assert.deepEqual(networkOf(sim).definition, first)
  })
})
