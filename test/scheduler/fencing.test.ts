import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findAbsentPeers } from '../../src/scheduler/fencing.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { network, on } from './addresses/fixtures.ts'
import { replicaOn } from './job-fixtures.ts'
import { createSimulation } from './simulation.ts'

/** Hosts that run `cron` and `web`, probe routers as the agent does, and never run `cron` twice. */
const createCluster = (count: number, seed = 1) => {
  const sim = createSimulation(count, seed)
  const { placement } = placed({ is_once: true })
  sim.up('h1', { cron: on(network(), { placement }), web: on(network(), { replicas: count }) })
  sim.run(8_000)
  const stopped = new Set<string>()
  /** The hosts that reach no router. */
  const blind = new Set<string>()
  const probe = (): void => {
    for (const host of sim.hosts) {
      const absent = host.isOn && host.view && !blind.has(host.id) ? findAbsentPeers(host.view) : []
      const found = absent.map(({ id }) => id).filter((id) => stopped.has(id))
      if (found.join() !== host.unattendedPeers.join())
        Object.assign(host, { unattendedPeers: found, wakeAt: 0 })
    }
  }
  const [owner = ''] = sim.where('cron')
  return {
    sim,
    blind,
    owner,
    others: sim.hosts.map(({ id }) => id).filter((id) => id !== owner),
    run: (ms: number): void =>
      sim.run(ms, () => {
        probe()
        if (sim.where('cron').length > 1) assert.fail(`seed ${seed}: on ${sim.where('cron')}`)
      }),
    stopNode: (id: string): void => {
      if (sim.host(id).isOn) stopped.add(id)
      sim.host(id).isOn = false
    },
    kill: (id: string): void => {
      stopped.delete(id)
      sim.host(id).kill()
    },
    boot: (id: string): void => {
      stopped.delete(id)
      if (!sim.host(id).isOn) sim.host(id).boot()
    },
  }
}

describe('a host whose node is stopped while its router answers', () => {
  test('keeps its singleton, is shown so, and gets stand-ins for its other replicas', () => {
    const { sim, owner, others, run, stopNode, boot } = createCluster(3)
    const [other = ''] = others
    stopNode(owner)
    run(90_000)
    assert.deepEqual(sim.where('cron'), [owner])
    assert.equal(sim.where('web').filter((id) => id !== owner).length, 3)
    const { hosts } = toPlacementView(sim.host(other).view!, 0)
    assert.match(`${hosts.find(({ id }) => id === owner)?.warnings}`, /^its node is stopped/)
    assert.match(`${replicaOn(sim, other, 'cron').stuck}`, /^goes on unsupervised/)
    sim.starts.length = 0
    boot(owner)
    run(10_000)
    assert.deepEqual([sim.where('cron'), sim.starts], [[owner], []])
  })

  test('loses it 30 s after the router has stopped too, and is then no longer probed', () => {
    const { sim, owner, others, run, stopNode, kill } = createCluster(3)
    stopNode(owner)
    run(60_000)
    kill(owner)
    run(29_000)
    assert.deepEqual(sim.where('cron'), [])
    run(5_000)
    assert.equal(sim.where('cron').length, 1)
    assert.deepEqual(
      others.flatMap((id) => findAbsentPeers(sim.host(id).view!)),
      [],
    )
  })

  test('keeps it if only one of the others reaches that router', () => {
    for (const index of [0, 1]) {
      const { sim, owner, others, blind, run, stopNode } = createCluster(3)
      blind.add(others[index] ?? '')
      stopNode(owner)
      run(60_000)
      assert.deepEqual(sim.where('cron'), [owner])
    }
  })

  test('keeps it when two hosts that have fenced it on their own become a majority', () => {
    const { sim, owner, others, blind, run, stopNode } = createCluster(3)
    for (const id of others) blind.add(id)
    stopNode(owner)
    sim.partition({ side: others.slice(1) })
    run(60_000)
    blind.clear()
    sim.partition({ side: [] })
    run(60_000)
    assert.deepEqual(sim.where('cron'), [owner])
  })

  test('does not count towards a majority', () => {
    const { sim, others, run, stopNode } = createCluster(3)
    for (const id of others) stopNode(id)
    run(15_000)
    assert.deepEqual(sim.where('cron'), [])
  })
})

test('a singleton never runs twice while nodes stop and hosts die at random, and runs in the end', () => {
  for (let seed = 1; seed <= 8; seed++) {
    const { sim, run, stopNode, kill, boot } = createCluster(3 + (seed % 2), seed)
    const choose = <Item>(items: readonly Item[]): Item =>
      items[Math.floor(sim.random() * items.length)]!
    for (let count = 0; count < 8; count++) {
      choose([stopNode, stopNode, kill, boot, boot])(
        choose([...sim.where('cron'), choose(sim.hosts).id]),
      )
      run(50_000 * sim.random())
    }
    for (const { id } of sim.hosts) boot(id)
    run(30_000)
    assert.equal(sim.where('cron').length, 1, `seed ${seed}`)
  }
})
