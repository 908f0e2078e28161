import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerEndpoint } from '../../../src/network/topology/topology.ts'
import { localAssignments } from '../../../src/scheduler/assignments.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { hostCodec, serviceCodec } from '../../../src/scheduler/records/kinds.ts'
import { serviceRevision } from '../../../src/scheduler/state.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import {
  addressOf,
  assertConsistent,
  down,
  NET,
  NEXT,
  network,
  networkOf,
  on,
  problemsOf,
  sliceOf,
  stateOf,
  topologyOf,
  withSubnet,
} from './fixtures.ts'

const deploy = (services: Record<string, ServiceSpec>, hosts = 2): Simulation => {
  const sim = createSimulation(hosts)
  sim.up('h1', services)
  sim.run(4_000)
  return sim
}
const networksOf = (sim: Simulation) =>
  Object.keys(stateOf(sim).services.get('shop/web')!.networks ?? {})
const report = (sim: Simulation, id: string, endpoints: Partial<ContainerEndpoint>[]): void => {
  const base = { service: 'shop/web', names: [], state: 'running', addresses: {} }
  const full = endpoints.map((endpoint, index) => ({ id: `run-${index}`, ...base, ...endpoint }))
  Object.assign(sim.host(id), { endpoints: full, wakeAt: 0 })
  sim.run(1_500)
}
const ONE_OFF = { oneOff: { usesAliases: false } }
const fixedDb = on(withSubnet('10.5.0.0/24'), {}, { ipv4_address: '10.5.0.9' })

describe("a service's address", () => {
  test('stays through updates, and is freed with the service', () => {
    const sim = deploy({ web: on(), db: on() })
    const address = addressOf(sim, 'web')
    sim.up('h2', { web: on(network(), { ...NEXT, replicas: 3 }), api: on() })
    sim.run(5_000)
    assert.equal(addressOf(sim, 'web'), address)
    down(sim, 'shop', ['web'])
    sim.run(3_000)
    assert.deepEqual([...networkOf(sim).addresses.keys()].sort(), ['shop/api', 'shop/db'])
  })

  test('is kept on a former network until the rollout has ended, either way', () => {
    const back = network({ name: 'shop_back' })
    const sim = deploy({ web: on() })
    sim.up('h1', { web: on(back, { ...NEXT, image: 'bad' }) })
    assert.deepEqual(networksOf(sim), [NET, 'shop_back'])
    sim.run(5_000)
    assert.deepEqual([networksOf(sim), sim.where('web').length], [[NET], 1])
    sim.up('h1', { web: on(back, NEXT) })
    sim.run(5_000)
    assert.deepEqual([networksOf(sim), sliceOf(sim, 'h2')], [['shop_back'], undefined])
  })

  test('comes back after an old release has rewritten the record, and that is no edit', () => {
    const sim = deploy({ web: on() })
    const { networks, ...record } = stateOf(sim).services.get('shop/web')!
    sim.on('h2', (table) => table.put(serviceCodec.key('shop/web'), serviceCodec.encode(record)))
    sim.run(2_000)
    assert.equal(addressOf(sim, 'web'), networks![NET]!.address.ipv4)
    assert.equal(serviceRevision(stateOf(sim).services.get('shop/web')!), 1)
  })

  test('does not exist on the legacy network', () => {
    const sim = deploy({ web: spec() })
    assert.equal('networks' in stateOf(sim).services.get('shop/web')!, false)
    assert.equal('slices' in stateOf(sim).hosts.get('h1')!, false)
  })
})

describe('a slice', () => {
  test('has only the transit address on a host without containers, until a one-off waits', () => {
    const sim = deploy({ web: on(network(), { replicas: 0 }) })
    const local = { containers: new Map(), isSaved: () => true }
    const needs = (id: string) =>
      localAssignments(sim.host(id).view!, local)['shop']!.services['web']!.needsNetworks
    assert.deepEqual([sliceOf(sim, 'h2')?.addresses, needs('h1'), needs('h2')], [[], true, false])
    report(sim, 'h2', Array(5).fill(ONE_OFF))
    assert.deepEqual([sliceOf(sim, 'h2')?.addresses.length, needs('h2')], [5, true])
  })

  test('grows with the claims, and shrinks around the addresses in use', () => {
    const sim = deploy({ web: on(network(), { replicas: 10 }) }, 1)
    const large = sliceOf(sim, 'h1')!.addresses
    report(sim, 'h1', [{ ...ONE_OFF, addresses: { [NET]: { ipv4: large.at(-1)! } } }])
    sim.up('h1', { web: on() })
    sim.run(2_000)
    const small = sliceOf(sim, 'h1')!.addresses
    assert.deepEqual([large.length, small.length, small.at(-1)], [22, 4, large.at(-1)])
  })

  test('adopts the address of a container, or else tells the reconciler that it is lost', () => {
    const ranged = withSubnet('10.5.0.0/24', { ip_range: '10.5.0.128/25' })
    const sim = deploy({ web: on(ranged, {}, { ipv4_address: '10.5.0.9' }) }, 1)
    const held = ['10.5.0.8', '10.5.0.9', '10.5.0.200']
    report(
      sim,
      'h1',
      held.map((ipv4) => ({ addresses: { [NET]: { ipv4 } } })),
    )
    const local = { containers: new Map(), isSaved: () => true }
    const { web } = localAssignments(sim.host('h1').view!, local)['shop']!.services
    assert.deepEqual(web?.networks?.[NET]?.lostAddresses, ['10.5.0.8'])
  })

  test('lets 1000 replicas run in a subnet from the pool', () => {
    const sim = deploy({ web: on(network(), { replicas: 1_000 }) }, 3)
    assert.equal(sim.where('web').length, 1_000)
    sim.up('h1', { api: on() })
    sim.run(2_000)
    assertConsistent(sim)
  })

  test('that cannot grow is named, and gets the addresses of a removed host', () => {
    const sim = deploy({ web: on(withSubnet('10.5.0.0/28'), { replicas: 5 }) })
    sim.host('h2').kill()
    sim.run(15_000)
    assert.match(problemsOf(sim), /10.5.0.0\/28 is full: h1 needs 5 addresses/)
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h2', { forget: true }))
    sim.run(3_000)
    assert.deepEqual([problemsOf(sim), sim.where('web').length], ['', 5])
  })
})

describe('the topology', () => {
  test("routes a host's slice and its direct services to it, also when it is lost", () => {
    const constraints = [{ key: 'node.id', is: true, value: 'h2' }]
    const placement = { ...fixedDb.placement, constraints, has_data: true }
    const sim = deploy({ db: { ...fixedDb, placement } })
    const { transit, addresses } = sliceOf(sim, 'h2')!
    const expected = ['10.5.0.9', transit, ...addresses].sort()
    assert.deepEqual(topologyOf(sim).peers[0]?.addresses, expected)
    sim.host('h2').kill()
    sim.run(15_000)
    const { peers, services } = topologyOf(sim)
    assert.deepEqual([peers[0]?.addresses, peers[0]?.isUp], [expected, false])
    assert.deepEqual(
      services[0]?.endpoints.map(({ location, addresses }) => [location, addresses]),
      [['lost', { [NET]: { ipv4: '10.5.0.9' } }]],
    )
  })

  test('keeps an address on this host while both sides of a partition hold it', () => {
    const sim = deploy({ db: fixedDb })
    sim.partition({ side: ['h1'] })
    sim.run(15_000)
    for (const id of ['h1', 'h2']) {
      const { peers, services } = topologyOf(sim, id)
      const holding = services[0]!.endpoints.filter(({ addresses }) => addresses[NET])
      assert.equal(peers[0]?.addresses.includes('10.5.0.9'), false)
      assert.deepEqual(
        holding.map(({ location }) => location),
        ['local'],
      )
    }
  })

  test("makes a service's address virtual only when no container has it", () => {
    const sim = deploy({ db: fixedDb }, 1)
    sim.up('h1', { db: on(withSubnet('10.5.0.0/24'), NEXT) })
    assert.equal(topologyOf(sim).services[0]?.addressing, 'direct')
    sim.run(2_000)
    assert.equal(topologyOf(sim).services[0]?.addressing, 'virtual')
  })

  test('drops the addresses that a host reports but does not own', () => {
    const sim = deploy({ web: on(network({ enable_ipv6: true }), { replicas: 0 }) })
    const { layout } = networkOf(sim)
    const foreign = [
      sliceOf(sim, 'h1')!.addresses[0]!,
      addressOf(sim, 'web'),
      layout.router,
      '192.0.2.1',
    ]
    report(
      sim,
      'h2',
      foreign.map((ipv4) => ({ addresses: { [NET]: { ipv4 } } })),
    )
    const seen = () => topologyOf(sim).services[0]!.endpoints.map(({ addresses }) => addresses[NET])
    assert.deepEqual(seen(), [undefined, undefined, undefined, undefined])
    const ipv4 = sliceOf(sim, 'h2')!.addresses[0]!
    report(sim, 'h2', [{ addresses: { [NET]: { ipv4, ipv6: '2001:db8::1' } } }])
    assert.match(seen()[0]?.ipv6 ?? '', /^fd/)
    assert.ok(topologyOf(sim).peers[0]?.addresses.includes(seen()[0]!.ipv6!))
  })
})

describe('stored network fields', () => {
  const sim = deploy({ web: on() }, 1)
  const BAD = '10.0.0.1 }; flush ruleset'

  test('of a host are left out one by one if they are invalid', () => {
    const host = stateOf(sim).hosts.get('h1')!
    const [endpoint] = host.network!.endpoints
    const stored = {
      ...(hostCodec.encode(host) as object),
      slices: { ...host.slices, other: { ...host.slices![NET], addresses: [BAD] } },
      network: {
        routes: ['10.1.0.0/16', BAD],
        endpoints: [
          { ...endpoint, names: ['web-1', 'a"\nb'] },
          { ...endpoint, addresses: { [NET]: { ipv4: BAD } } },
        ],
        tunnel: { publicKey: 'x\n[Peer]', port: 7840 },
        problems: 7,
      },
    }
    const endpoints = [{ ...endpoint, names: ['web-1'] }]
    const network = { routes: ['10.1.0.0/16'], endpoints, problems: [] }
    assert.deepEqual(hostCodec.decode(stored), { ...host, network })
  })

  test('of a service are left out if their parts do not fit together', () => {
    const service = stateOf(sim).services.get('shop/web')!
    const valid = service.networks![NET]!
    const decode = (membership: unknown) =>
      serviceCodec.decode({
        ...(serviceCodec.encode(service) as object),
        networks: { [NET]: membership },
      })
    assert.deepEqual(decode(valid), service)
    for (const changes of [
      { address: { ipv4: BAD } },
      { definition: network({ name: 'other' }) },
      { definition: withSubnet('10.5.0.0/24') },
      { layout: { ...valid.layout, router: '192.0.2.1' } },
      { layout: { ...valid.layout, subnet: '0.0.0.0/0' } },
      { layout: { ...valid.layout, ipv6: { subnet: 'fd00::/126', gateway: 'fd00::1' } } },
    ]) {
      assert.deepEqual(decode({ ...valid, ...changes }), { ...service, networks: {} })
    }
  })
})
