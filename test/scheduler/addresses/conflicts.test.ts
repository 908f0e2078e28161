// @test tier=slow

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { AddressError } from '../../../src/scheduler/addresses/errors.ts'
import { serviceRevision } from '../../../src/scheduler/state.ts'
import { createRandom } from '../../support/random.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import {
  assertConsistent,
  down,
  network,
  networkOf,
  noticesOf,
  on,
  problemsOf,
  stateOf,
  topologyOf,
  withSubnet,
} from './fixtures.ts'

const [SEEDS, STEPS] = [20, 12]

/** Runs one edit on each side of a partition, that of h2 first, and heals it. */
const concurrently = (sim: Simulation, earlier: () => void, later: () => void): void => {
  sim.partition({ side: ['h1'] })
  sim.run(12_000)
  earlier()
  sim.run(3_000)
  later()
  sim.run(3_000)
  sim.partition({ side: [] })
  sim.run(8_000)
}

describe('edits on both sides of a partition', () => {
  test('that take one subnet leave it to the older network, and say that the other has moved', () => {
    const sim = createSimulation(2)
    const pooled = (name: string) => ({ web: on(network({ name, subnet_pool: '10.9.0.0/20' })) })
    concurrently(
      sim,
      () => sim.up('h2', { web: on(network({ subnet_pool: '10.9.0.0/21' })) }),
      () => {
        sim.up('h1', pooled('blog_a'), 'blog')
        assert.equal(networkOf(sim, 'blog_a').layout.subnet, '10.9.0.0/21')
      },
    )
    assert.equal(networkOf(sim).layout.subnet, '10.9.0.0/21')
    assert.match(
      noticesOf(sim),
      /^blog\/web has moved from 10.9.\S+ to 10.9.\S+ on the network blog_a/,
    )
    assert.equal(serviceRevision(stateOf(sim).services.get('blog/web')!), 1)
    assertConsistent(sim)
  })

  test('that name one subnet stop the newer network until the older is gone', () => {
    const sim = createSimulation(2)
    concurrently(
      sim,
      () => sim.up('h2', { web: on(withSubnet('10.5.0.0/24')) }),
      () => sim.up('h1', { web: on(withSubnet('10.5.0.0/16', {}, 'blog_a')) }, 'blog'),
    )
    const names = () => topologyOf(sim).networks.map(({ name }) => name)
    assert.deepEqual(names(), ['shop_default'])
    assert.match(problemsOf(sim), /^network blog_a: .* overlaps the network shop_default/)
    down(sim)
    sim.run(4_000)
    assert.deepEqual([names(), problemsOf(sim)], [['blog_a'], ''])
  })

  test('that fix one address leave it to the older service', () => {
    const sim = createSimulation(2)
    const fixed = on(withSubnet('10.5.0.0/24'), {}, { ipv4_address: '10.5.0.9' })
    concurrently(
      sim,
      () => sim.up('h2', { web: fixed }),
      () => sim.up('h1', { api: fixed }),
    )
    assert.deepEqual(
      topologyOf(sim).services.map(({ name }) => name),
      ['web'],
    )
    assert.match(problemsOf(sim), /shop\/api cannot have .* which shop\/web has/)
  })
})

describe('simulated hosts with skewed clocks, partitions, crashes and concurrent edits', () => {
  test('end with one owner for each address, and with nothing after down', () => {
    const seen = new Set<string>()
    for (let seed = 1; seed <= SEEDS; seed++) {
      const sim = createSimulation(2 + (seed % 3), seed)
      // The simulation's own numbers shift with every new kind of record.
      const { below, next } = createRandom(seed)
      const pick = () => sim.hosts[below(sim.hosts.length)]!
      for (const host of sim.hosts) host.skewMs = below(7_200_000)
      const oldRecords = new Map(sim.hosts.map((host) => [host, host.table.all()]))
      // The ranges are small, so that choices made without knowing of each other do collide.
      const networks = [
        withSubnet('10.5.0.0/25', {}, 'shop_shared'),
        // Two of these names hash to the same subnet.
        ...['a', 'b', 'c', 'e'].map((name) =>
          network({ name: `shop_${name}`, subnet_pool: '10.9.0.0/19' }),
        ),
      ]
      const up = (): void => {
        const host = pick()
        if (!host.isOn || host.view?.state.hosts.get(host.id)?.isSyncing) return
        const changes = { replicas: 1 + below(6), version: `${below(10)}`.repeat(8) }
        const service = on(networks[Math.max(0, below(7) - 2)], changes)
        try {
          sim.up(host.id, { [`s${below(8)}`]: service })
        } catch (error) {
          if (!(error instanceof AddressError)) throw error
        }
      }
      const faults = [
        () => sim.partition({ side: [pick().id], isOneWay: next() < 0.3 }),
        () => sim.partition({ side: [pick().id] }),
        () => sim.partition({ side: [] }),
        () => {
          const host = pick()
          host.kill()
          host.boot(next() < 0.3 ? oldRecords.get(host) : undefined)
        },
      ]
      for (let step = 0; step < STEPS; step++) {
        faults[below(faults.length)]?.()
        sim.run(100 + below(6_000))
        up()
        up()
      }
      sim.partition({ side: [] })
      sim.run(30_000)

      const label = `seed ${seed}`
      assertConsistent(sim, label)
      for (const [key, { spec }] of stateOf(sim).services) {
        assert.equal(sim.where(key.slice('shop/'.length)).length, spec.replicas, `${label}: ${key}`)
      }
      const indexes = () => sim.hosts.map(({ table }) => table.index())
      const settled = indexes()
      sim.run(6_000)
      assert.deepEqual(indexes(), settled, label)
      for (const kind of noticesOf(sim).match(/its address|its subnet|given out/g) ?? [])
        seen.add(kind)

      down(sim)
      sim.run(5_000)
      for (const { table } of sim.hosts) {
        const records = table.all().filter(({ key }) => !key.startsWith('notice/'))
        assert.doesNotMatch(JSON.stringify(records), /10\.[59]\./, label)
      }
    }
    assert.deepEqual(seen, new Set(['its address', 'its subnet', 'given out']))
  })
})
