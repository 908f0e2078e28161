import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SchedulerError } from '../../../src/scheduler/desired-state.ts'
import { mayStop } from '../../../src/scheduler/members/planned-stops.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { needing, serviceOn } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'
import {
  containerOf,
  db,
  drain,
  hostOf,
  listServing,
  listUpdated,
  NEXT,
  PRIMARY,
  runAndCount,
  setPrimary,
  withMembers,
} from './fixtures.ts'

describe('an update of members', () => {
  test('replaces one at a time, the primary last', () => {
    const sim = withMembers(3, db(PRIMARY))
    setPrimary(sim, 1)
    sim.up('h2', { db: db({ ...PRIMARY, ...NEXT }) })
    assert.equal(runAndCount(sim, 15_000), 2)
    assert.deepEqual(listUpdated(sim), [2, 3, 1])
  })

  test('takes the primary last also without members', () => {
    const plain = (changes = {}) => spec({ replicas: 3, ...PRIMARY, ...changes })
    const sim = withMembers(3, plain())
    setPrimary(sim, 1)
    sim.up('h2', { db: plain(NEXT) })
    sim.run(15_000)
    assert.deepEqual(listUpdated(sim), [2, 3, 1])
  })

  test('begins with a member that is not ready', () => {
    const sim = withMembers()
    containerOf(sim, 3).upAt = Number.POSITIVE_INFINITY
    hostOf(sim, 3).wakeAt = 0
    sim.run(2_000)
    sim.up('h1', { db: db(NEXT) })
    assert.equal(runAndCount(sim, 15_000), 2)
    assert.deepEqual(listUpdated(sim), [3, 1, 2])
  })

  test('waits for a host that has died a moment before, says so, and goes on when it is back', () => {
    const sim = withMembers()
    const [lost, other] = [hostOf(sim, 3), hostOf(sim, 1).id]
    lost.kill()
    sim.up(other, { db: db(NEXT), web: needing('db', 'service_healthy') })
    assert.equal(runAndCount(sim, 60_000), 2)
    assert.deepEqual(listUpdated(sim), [])
    const { state, is_blocked, trouble, replicas } = serviceOn(sim, other, 'db')
    assert.deepEqual([state, is_blocked], ['failed', true])
    assert.match(trouble!.reason, /^its update waits for db\.3, because .* needs 2 of its 3/)
    assert.deepEqual(replicas[0]?.waiting_for, ['db.3 to be ready'])
    assert.equal(serviceOn(sim, other, 'web').state, 'ready')
    lost.boot()
    assert.equal(runAndCount(sim, 30_000), 2)
    assert.deepEqual(listUpdated(sim), [3, 1, 2])
  })

  test('goes on without that host if an outage is allowed', () => {
    const sim = withMembers()
    hostOf(sim, 3).kill()
    sim.run(20_000)
    const members = { volumes: ['data'], allows_outage: true }
    sim.up(hostOf(sim, 1).id, { db: db({ ...NEXT, members }) })
    assert.equal(runAndCount(sim, 15_000), 1)
    assert.deepEqual(listUpdated(sim), [1, 2])
    assert.equal(serviceOn(sim, hostOf(sim, 1).id, 'db').state, 'ready')
  })

  test('that fails is rolled back after one member', () => {
    const sim = withMembers()
    sim.up('h1', { db: db({ ...NEXT, image: 'bad' }) })
    assert.equal(runAndCount(sim, 20_000), 2)
    assert.deepEqual([listUpdated(sim), listServing(sim).length], [[1], 3])
  })

  for (const count of [1, 2])
    test(`is possible for ${count} that are all needed`, () => {
      const sim = withMembers(3, db({ replicas: count }))
      sim.up('h1', { db: db({ ...NEXT, replicas: count }) })
      assert.equal(runAndCount(sim, 15_000), count - 1)
      assert.equal(listUpdated(sim).length, count)
    })
})

describe('a drain', () => {
  const stuckOn = (sim: Simulation, host: string) =>
    toPlacementView(sim.host(host).view!, 0).replicas.flatMap(({ stuck }) => stuck ?? [])

  test('that is refused names the host, by its id only if it has a namesake', () => {
    const sim = withMembers()
    drain(sim, 'h1', 'h2')
    sim.host('h3').name = 'paris'
    sim.run(5_000)
    assert.throws(() => drain(sim, 'h1', 'h3'), /paris cannot be drained/)
    sim.host('h1').name = 'paris'
    sim.run(5_000)
    assert.throws(() => drain(sim, 'h1', 'h3'), /h3 cannot be drained/)
  })

  test('stops the member until it ends, and is refused for a second host', () => {
    const sim = withMembers()
    drain(sim, 'h1', 'h2')
    assert.throws(() => drain(sim, 'h1', 'h3'), /h3 cannot be drained: .*needs 2 ready members/)
    assert.equal(runAndCount(sim, 5_000), 2)
    assert.deepEqual(stuckOn(sim, 'h1'), ['is stopped while h2 is drained'])
    assert.equal(serviceOn(sim, 'h1', 'db').state, 'ready')
    drain(sim, 'h1', 'h2', { drained: false })
    sim.run(5_000)
    assert.deepEqual(sim.where('db').sort(), ['h1', 'h2', 'h3'])
  })

  test('of two hosts at the same moment stops one member', () => {
    const sim = withMembers()
    for (const host of ['h2', 'h3']) drain(sim, host, host)
    assert.equal(runAndCount(sim, 20_000), 2)
    assert.equal(listServing(sim).length, 2)
  })

  test('stops a member that is needed if an outage is allowed', () => {
    const sim = withMembers()
    sim.host('h3').kill()
    sim.run(20_000)
    assert.throws(() => drain(sim, 'h1', 'h2'), SchedulerError)
    drain(sim, 'h1', 'h2', { allow_outage: true })
    assert.equal(runAndCount(sim, 5_000), 1)
  })

  test('leaves the only member running', () => {
    const sim = withMembers(3, db({ replicas: 1 }))
    drain(sim, 'h1', hostOf(sim, 1).id)
    assert.equal(runAndCount(sim, 5_000), 1)
  })
})

describe('random updates, drains, restarts and power cuts', () => {
  /** Like `stopMember`: asks, and restarts the container once the others have agreed. */
  const restartWhenAgreed = (sim: Simulation): void => {
    for (const host of sim.hosts.filter(({ isOn }) => isOn))
      for (const key of host.state.manualStops ?? []) {
        const slot = host.view!.slots.find((each) => each.key === key)!
        if (!mayStop(slot, host.view!)) continue
        const container = host.containers.get(key)
        if (container?.upAt !== undefined) container.upAt = sim.time.now + 2_000
        host.state.manualStops!.delete(key)
        host.wakeAt = 0
      }
  }

  const seeds = Number(process.env['MEMBER_SEEDS'] ?? 3)
  for (let seed = 1; seed <= seeds; seed++)
    for (const [count, needed] of [
      [3, 2],
      [5, 3],
    ] as const)
      test(`never stop one of ${count} too many, and all end (seed ${seed})`, () => {
        const sim = withMembers(count, db({ replicas: count }), seed)
        for (const host of sim.hosts) host.skewMs = Math.round(60_000 * sim.random())
        const pick = () => sim.hosts[Math.floor(count * sim.random())]!
        let [before, killedAt, version] = [listServing(sim), Number.NEGATIVE_INFINITY, 'aaaaaaaa']
        const check = (): void => {
          restartWhenAgreed(sim)
          const now = listServing(sim)
          // A host may die between its agreement and the stop.
          if (before.some((key) => !now.includes(key)) && sim.time.now > killedAt + 1_000)
            assert.ok(now.length >= needed, `at ${sim.time.now}: ${before} became ${now}`)
          before = now
        }
        for (let step = 0; step < 60; step++) {
          const [host, kind] = [pick(), sim.random()]
          if (!host.isOn) host.boot()
          else if (!host.view || host.view.state.hosts.get(host.id)?.isSyncing) continue
          else if (kind < 0.25) {
            version = `${step}`.padStart(8, 'c')
            sim.up(host.id, { db: db({ version, replicas: count }) })
          } else if (kind < 0.5) {
            host.state.manualStops = new Set(host.containers.keys())
            host.wakeAt = 0
          } else if (kind < 0.92) {
            try {
              drain(sim, host.id, pick().id, { drained: kind < 0.65 })
            } catch (error) {
              assert.match(`${error}`, /cannot be drained/)
            }
          } else {
            host.kill()
            killedAt = sim.time.now
          }
          sim.run(sim.random() < 0.5 ? 100 : 3_000 * sim.random(), check)
        }
        for (const host of sim.hosts) if (!host.isOn) host.boot()
        sim.run(25_000, check)
        for (const { id } of sim.hosts) drain(sim, 'h1', id, { drained: false })
        sim.run(30_000, check)
        assert.equal(serviceOn(sim, 'h1', 'db').state, 'ready')
        assert.equal(listServing(sim).length, count)
        assert.ok(sim.hosts.every(({ state }) => !state.manualStops?.size))
      })
})
