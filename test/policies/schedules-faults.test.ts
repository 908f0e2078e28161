// @test tier=fast

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { isSyncing } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { otherThan } from '../scheduler/health/fixtures.ts'
import { listWrites, pinnedTo, runFault, seeds, titlesOn } from './simulated-policies.ts'
import {
  DAILY,
  EVERY_10_S,
  MAJORITY,
  repeated,
  type ScheduleSimulation,
  SLOW,
  scheduled,
  simulateSchedule,
} from './simulated-schedules.ts'

const SEEDS = 3
const MODES = [
  ['with on_cut: both', {}],
  ['with on_cut: majority', MAJORITY],
] as const

/** The job runs at second 10, which gives it a host, and is then due daily at second 60. */
const simulateDaily = (changes: Partial<ServiceSpec>, seed = 1): ScheduleSimulation => {
  const sim = simulateSchedule(scheduled(EVERY_10_S, { ...changes, image: 'job' }), { seed })
  sim.until(12)
  for (const volume of changes.placement?.volumes ?? []) sim.lastHost().data.add(volume)
  sim.until(15)
  sim.up('h1', { report: scheduled(DAILY, changes) })
  return sim
}

describe('under random faults', () => {
  const cases = [
    ['power cuts', {}, ['power', 'up', 'restart']],
    ['clocks that jump', {}, ['power', 'up', 'clock']],
    ['partitions, with on_cut: majority', MAJORITY, ['power', 'partition', 'split', 'up', 'clock']],
    [
      'partitions of long runs, with on_cut: majority',
      { ...MAJORITY, ...SLOW },
      ['power', 'partition', 'split', 'restart'],
    ],
  ] as const
  for (const [name, changes, kinds] of cases)
    test(`no time runs twice, no runs overlap, and runs go on after ${name}`, () => {
      for (const seed of seeds(SEEDS)) {
        const report = scheduled('*/20 * * * * *', changes)
        const sim = simulateSchedule(report, { seed, hosts: 3 + (seed % 2) })
        const choose = <Item>(items: readonly Item[]) =>
          items[Math.floor(sim.random() * items.length)]!
        const faults = {
          power: () => runFault(sim, 'power', [500, 50_000]),
          partition: () => runFault(sim, 'partition', [500, 60_000]),
          split: () => sim.partition({ side: [sim.lastHost().id, choose(sim.hosts).id] }),
          restart: () => choose(sim.hosts).boot(),
          clock: () =>
            Object.assign(choose(sim.hosts), {
              skewMs: Math.round((sim.random() - 0.5) * 80_000),
              wakeAt: 0,
            }),
          up: () => {
            for (const { id, view } of sim.hosts)
              if (!isSyncing(view!))
                sim.up(id, { report: { ...report, version: id.replace('h', 'a').repeat(4) } })
          },
        }
        sim.until(25)
        for (let count = 0; count < 8; count++) {
          faults[choose(kinds)]()
          sim.run(100 + 15_000 * sim.random())
        }
        sim.partition({ side: [] })
        const before = sim.runs().length
        sim.run(110_000)
        assert.deepEqual(
          { seed, repeated: repeated(sim), overlaps: sim.overlaps() },
          { seed, repeated: [], overlaps: [] },
        )
        assert.ok(sim.runs().length > before, `seed ${seed}: ${sim.job().obstacle}`)
        sim.up('h1', { report: scheduled(DAILY, changes) })
        sim.run(70_000)
        assert.deepEqual(listWrites(sim, 20_000), [], `seed ${seed}`)
      }
    })
})

for (const [mode, changes] of MODES)
  describe(mode, () => {
    test('a time that is due while its host is dead but undetected is made up', () => {
      for (const seed of seeds(3)) {
        const sim = simulateDaily(changes, seed)
        sim.until(59)
        sim.lastHost().kill()
        sim.until(changes === MAJORITY ? 102 : 72)
        assert.deepEqual(sim.planned(), [10, 60])
      }
    })

    test('a run whose host dies has failed, and is not repeated', () => {
      const sim = simulateDaily({ ...changes, ...SLOW })
      sim.until(70)
      const host = sim.lastHost()
      host.kill()
      sim.until(130)
      assert.deepEqual(titlesOn(sim, otherThan(sim, host)), [
        `${host.id} is lost, so the job shop/report has failed`,
      ])
      host.boot()
      sim.until(160)
      assert.deepEqual([sim.planned(), sim.job().failure?.type], [[10, 60], 'failed'])
    })

    test('a long run survives the partition of another host', () => {
      for (const seed of seeds(3)) {
        const sim = simulateDaily({ ...changes, ...SLOW }, seed)
        sim.until(65)
        sim.partition({ side: [otherThan(sim, sim.lastHost())] })
        sim.run(seed * 15_000)
        sim.partition({ side: [] })
        sim.until(130)
        assert.deepEqual(
          [sim.planned(), sim.job().runs[0]?.state, titlesOn(sim, 'h1')],
          [[10, 60], 'succeeded', []],
        )
      }
    })

    test('a time that passes while all hosts are off is made up', () => {
      const sim = simulateDaily(changes)
      sim.until(30)
      for (const host of sim.hosts) host.kill()
      sim.until(600)
      for (const host of sim.hosts) host.boot()
      sim.until(650)
      assert.deepEqual(sim.planned(), [10, 60])
    })
  })

describe('in a partition', () => {
  const cutOffAt = (second: number, changes: Partial<ServiceSpec>, seed = 1) => {
    const sim = simulateDaily(changes, seed)
    sim.until(second)
    sim.partition({ side: [sim.lastHost().id] })
    return sim
  }

  test('both sides run the job with on_cut: both, and one is stopped when it ends', () => {
    for (const seed of seeds(3)) {
      const sim = cutOffAt(59, SLOW, seed)
      sim.until(90)
      sim.partition({ side: [] })
      sim.until(150)
      assert.deepEqual(sim.planned(), [10, 60, 60])
      assert.equal(sim.runs().filter(({ lastSeen }) => lastSeen > 100).length, 1)
      assert.deepEqual(titlesOn(sim, 'h1'), [])
    }
  })

  test('only the majority runs it with on_cut: majority, even before the cut is noticed', () => {
    const sim = cutOffAt(59, MAJORITY)
    const { id } = sim.lastHost()
    sim.until(120)
    sim.partition({ side: [] })
    sim.until(150)
    assert.deepEqual(sim.planned(), [10, 60])
    assert.notEqual(sim.lastHost().id, id)
  })

  test('of two equal halves, the one with the host of the previous run goes on', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, MAJORITY), { hosts: 2 })
    sim.until(15)
    sim.partition({ side: ['h1'] })
    sim.until(75)
    assert.deepEqual(sim.planned(), [10, 20, 30, 40, 50, 60, 70])
  })

  test('two hosts never both run a time, whenever they are cut off and whichever had the job', () => {
    for (const seed of seeds(12)) {
      const sim = simulateSchedule(scheduled(EVERY_10_S, MAJORITY), { hosts: 2, seed })
      sim.until(12)
      for (let round = 0; round < 3; round++) {
        const drain = (drained: boolean, id: string) =>
          sim.on(id, (table, view) => updateHostSpec(table, view, id, { drained }))
        const { id } = sim.lastHost()
        drain(true, id)
        sim.run(12_000 * sim.random())
        drain(false, id)
        sim.partition({ side: ['h1'] })
        sim.run(50_000 * sim.random())
        sim.partition({ side: [] })
        sim.run(15_000)
      }
      assert.deepEqual({ seed, repeated: repeated(sim) }, { seed, repeated: [] })
      assert.ok(sim.runs().length > 3)
    }
  })

  /** The side without the job's host has just got the right to take over when one host changes sides. */
  const changeSidesAt = (second: number, report: ServiceSpec) => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, MAJORITY), { hosts: 4 })
    sim.until(15)
    sim.up('h1', { report })
    sim.until(19)
    const host = sim.lastHost()
    sim.partition({ side: [host.id] })
    sim.until(second)
    sim.partition({ side: [host.id, otherThan(sim, host)] })
    return { sim, host }
  }

  test('a host that changes sides does not let both sides run the same time', () => {
    for (const second of [56, 58]) {
      const { sim } = changeSidesAt(second, scheduled(DAILY, MAJORITY))
      sim.until(70)
      assert.deepEqual(sim.planned(), [10, 60])
    }
  })

  test('a host that visits the minority does not let two runs overlap', () => {
    for (const second of [50, 55]) {
      const { sim, host } = changeSidesAt(
        second,
        scheduled('20,54 * * * * *', { ...MAJORITY, ...SLOW }),
      )
      sim.run(3_500)
      sim.partition({ side: [host.id] })
      sim.until(100)
      assert.deepEqual(sim.overlaps(), [])
      assert.notEqual(sim.lastHost(), host)
    }
  })

  test('a run that lacks votes gives way to a later time', () => {
    const sim = simulateSchedule(
      scheduled(EVERY_10_S, { placement: { ...pinnedTo('h1').placement, is_once: true } }),
    )
    sim.until(19)
    sim.partition({ side: ['h1'] })
    sim.until(41)
    sim.partition({ side: [] })
    sim.until(55)
    assert.deepEqual(sim.planned(), [10, 40, 50])
  })

  test('a minority stops its run with on_cut: majority, unless the job has data there', () => {
    const withData = { placement: { ...MAJORITY.placement, has_data: true, volumes: ['data'] } }
    const outcomes = [MAJORITY, withData].map((changes) => {
      const sim = cutOffAt(65, { ...changes, ...SLOW })
      sim.until(130)
      return [sim.runs()[1]!.lastSeen < 80, sim.job(sim.lastHost().id).runs[0]?.reason]
    })
    assert.deepEqual(outcomes, [
      [true, 'its host was cut off from the majority'],
      [false, 'exited with code 0'],
    ])
  })
})
