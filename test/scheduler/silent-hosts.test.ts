import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toPingedPeers } from '../../src/scheduler/addresses/router-peers.ts'
import { isDown } from '../../src/scheduler/liveness.ts'
import type { Slot } from '../../src/scheduler/slots.ts'
import { withSuccessors } from '../../src/scheduler/successors.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { network, on } from './addresses/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const service = (changes: Partial<ServiceSpec> = {}) => on(network(), changes)

/** The service `web` runs on `owner`. */
const deploy = (web = service(), count = 3, seed = 1) => {
  const sim = createSimulation(count, seed)
  sim.up('h1', { web })
  sim.run(8_000)
  const [owner = ''] = sim.where('web')
  return { sim, owner, others: sim.hosts.map(({ id }) => id).filter((id) => id !== owner) }
}

const report = (sim: Simulation, witnesses: readonly string[], silentPeers: string[]): void => {
  for (const id of witnesses)
    Object.assign(sim.host(id), { routerFacts: { silentPeers }, wakeAt: 0 })
}

const containersOn = (sim: Simulation, ids: readonly string[]): number =>
  ids.reduce((sum, id) => sum + sim.host(id).containers.size, 0)

/** Kills the owner. Returns the ms from its successor's verdict of Serf until the replica starts there. */
const measureFailover = (
  { sim, owner }: ReturnType<typeof deploy>,
  witnesses: readonly string[],
): number => {
  const { member } = sim.host(owner)
  const failedAt = new Map<string, number>()
  const earlier = sim.starts.length
  let delayMs: number | undefined
  sim.host(owner).kill()
  sim.run(2_000)
  report(sim, witnesses, [owner])
  sim.run(12_000, () => {
    for (const { id, members } of sim.hosts)
      if (members.get(member)?.status === 'failed' && !failedAt.has(id))
        failedAt.set(id, sim.time.now)
    const [, successor] = sim.starts[earlier]?.split(' ') ?? []
    if (successor) delayMs ??= sim.time.now - (failedAt.get(successor) ?? Number.NaN)
  })
  assert.equal(sim.starts.length, earlier + 1)
  return delayMs ?? Number.NaN
}

describe('a host whose router answers no other', () => {
  test('has its replica started as soon as Serf reports its failure', () => {
    for (const seed of [1, 2, 3, 4, 5]) {
      const cluster = deploy(service(), 3, seed)
      assert.equal(measureFailover(cluster, cluster.others), 0, `seed ${seed}`)
    }
  })

  test('keeps the grace period if one router hears it, or if the witnesses are no majority', () => {
    const three = deploy()
    assert.ok(measureFailover(three, three.others.slice(1)) >= 2_600)
    const other = deploy()
    assert.ok(measureFailover(other, other.others.slice(0, 1)) >= 2_600)
    const two = deploy(service(), 2)
    assert.ok(measureFailover(two, two.others) >= 2_600)
  })

  test('keeps its replica, and its place in `ps`, if it was a false alarm', () => {
    const { sim, owner, others } = deploy()
    const listReplicas = () => sim.hosts.map(({ view }) => toPlacementView(view!, 0))
    const [listed, starts] = [listReplicas(), [...sim.starts]]
    report(sim, others, [owner])
    sim.run(10_000)
    assert.equal(containersOn(sim, others), 1)
    assert.deepEqual(listReplicas(), listed)
    report(sim, others, [])
    sim.run(3_000)
    assert.equal(containersOn(sim, others), 0)
    assert.deepEqual(sim.starts, starts)
    for (const id of others) assert.deepEqual(sim.host(id).view?.state.hosts.get(id)?.claims, {})
  })

  test('is down only when it has been silent for the whole grace period, and then stays so', () => {
    const { sim, owner, others } = deploy()
    const [observer = ''] = others
    const livenessOf = () => sim.host(observer).view?.liveness.get(owner)
    sim.host(owner).kill()
    sim.run(4_500)
    report(sim, others, [owner])
    sim.run(2_000, () => assert.ok(!isDown(livenessOf())))
    while (!isDown(livenessOf())) sim.run(100)
    report(sim, others, [])
    sim.run(5_000, () => assert.ok(isDown(livenessOf())))
    assert.equal(sim.where('web').length, 1)
  })

  test('has no container made for a replica that must not overlap, or is not ready', () => {
    const unprepared = {
      'stop-first': service({ in_place: true }),
      singleton: service({ placement: placed({ is_once: true }).placement }),
      data: service({ placement: placed({ has_data: true, volumes: ['data'] }).placement }),
      'never ready': service({ image: 'bad' }),
    }
    for (const [name, web] of Object.entries(unprepared)) {
      const { sim } = deploy(web)
      const owner = sim.hosts.find(({ containers }) => containers.size > 0)?.id ?? ''
      const others = sim.hosts.map(({ id }) => id).filter((id) => id !== owner)
      report(sim, others, [owner])
      sim.run(3_000)
      assert.equal(containersOn(sim, others), 0, name)
    }
  })

  test('has a successor only for its own plain replicas, and only if another host fits', () => {
    const { sim, owner, others } = deploy()
    const view = sim.host(owner).view!
    const slot = view.slots[0]!
    const hasSuccessor = (changes: Partial<Slot>, silent = [owner], liveness = view.liveness) =>
      withSuccessors([{ ...slot, ...changes }], silent, { ...view, liveness })[0]?.successor !==
      undefined
    assert.equal(hasSuccessor({}), true)
    const refused = {
      updating: hasSuccessor({ service: { ...slot.service, rollbackTarget: slot.service.spec } }),
      group: hasSuccessor({ group: [] as never }),
      global: hasSuccessor({ globalHost: owner }),
      unowned: hasSuccessor({ owner: undefined }),
      'no host left': hasSuccessor({}, [owner, ...others]),
      'down already': hasSuccessor({}, [owner], new Map(view.liveness).set(owner, 'down')),
      "another host's": hasSuccessor({ owner: { ...slot.owner!, host: others[0]! } }),
    }
    for (const [name, result] of Object.entries(refused)) assert.equal(result, false, name)
  })

  test("is pinged at once by a host that reads another's report", () => {
    const { sim, owner, others } = deploy()
    const [first = '', second = ''] = others
    report(sim, [first], [owner])
    sim.run(1_000)
    const reportedTo = (id: string) =>
      toPingedPeers(sim.host(id).view!, undefined).flatMap((peer) =>
        peer.isReported ? peer.id : [],
      )
    assert.deepEqual([reportedTo(first), reportedTo(second)], [[], [owner]])
  })

  test('leaves each replica running once after any mix of faults and false alarms', () => {
    for (const seed of [1, 2, 3, 4, 5, 6]) {
      const sim = createSimulation(4, seed)
      const cron = service({ placement: placed({ is_once: true }).placement })
      sim.up('h1', { web: service({ replicas: 5 }), cron })
      const ids = sim.hosts.map(({ id }) => id)
      const run = (ms: number) =>
        sim.run(ms, () => assert.ok(sim.where('cron').length <= 1, `seed ${seed}`))
      run(8_000)
      for (let round = 0; round < 12; round++) {
        const victim = sim.host(ids[Math.floor(sim.random() * ids.length)] ?? '')
        const others = ids.filter((id) => id !== victim.id)
        const fault = sim.random()
        if (fault < 0.4) victim.kill()
        else if (fault < 0.7) sim.partition({ side: [victim.id] })
        report(sim, others, [victim.id])
        run(10_000 * sim.random())
        report(sim, others, [])
        sim.partition({ side: [] })
        if (!victim.isOn) victim.boot()
        run(3_000 * sim.random())
      }
      run(45_000)
      assert.equal(containersOn(sim, ids), 6, `seed ${seed}`)
      assert.deepEqual([sim.where('web').length, sim.where('cron').length], [5, 1], `seed ${seed}`)
    }
  })
})
