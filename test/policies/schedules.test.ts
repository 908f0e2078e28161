import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { requestRun } from '../../src/policies/schedules/advance-schedules.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { job } from '../scheduler/job-fixtures.ts'
import { down, drain, listWrites, pinnedTo, scale, titlesOn } from './simulated-policies.ts'
import {
  DAILY,
  EVERY_10_S,
  MAJORITY,
  type ScheduleSimulation,
  SLOW,
  scheduled,
  simulateSchedule,
} from './simulated-schedules.ts'

const runNow = (sim: ScheduleSimulation): void =>
  sim.on('h2', (table, view) => requestRun(table, view, 'shop/report'))

describe('a scheduled job', () => {
  test('runs at each of its times on one host, and lists its last ten runs', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S))
    sim.until(125)
    assert.deepEqual(sim.planned(), [10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120])
    assert.ok(
      sim.runs().every(({ planned, started }) => started >= planned && started < planned + 2),
    )
    assert.equal(new Set(sim.runs().map(({ host }) => host)).size, 1)
    const { next_run, runs } = sim.job()
    assert.equal(next_run, '2027-01-15T08:02:10.000Z')
    assert.deepEqual(
      runs.map(({ state, exit_code, output }) => [state, exit_code, output]),
      Array(10).fill(['succeeded', 0, ['done']]),
    )
  })

  test('is not run by up, and writes nothing between runs', () => {
    for (const changes of [{}, MAJORITY, { image: 'bad' }]) {
      const sim = simulateSchedule(scheduled(DAILY, changes))
      sim.until(70)
      sim.up('h2', { report: scheduled(DAILY, { ...changes, version: 'bbbbbbbb' }) })
      sim.until(80)
      assert.deepEqual(listWrites(sim, 120_000), [])
      assert.deepEqual(sim.planned(), [60])
    }
  })

  test('waits for its previous run, and then makes up only the latest time', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, SLOW))
    sim.until(90)
    assert.deepEqual([sim.planned(), sim.overlaps()], [[10, 70], []])
    assert.equal(sim.job().runs[0]?.skipped_since, '2027-01-15T08:00:20.000Z')
    assert.equal(sim.job().obstacle, 'its previous run has not ended')
  })

  test('finishes its run when up changes it', () => {
    const sim = simulateSchedule(scheduled(DAILY, SLOW))
    sim.until(70)
    sim.up('h2', { report: scheduled(DAILY, { ...SLOW, version: 'bbbbbbbb' }) })
    sim.until(130)
    assert.deepEqual([sim.planned(), sim.job().runs[0]?.state], [[60], 'succeeded'])
  })

  test('waits for its dependency', () => {
    const needs = [{ service: 'db', condition: 'service_started' } as const]
    const sim = simulateSchedule(scheduled(DAILY, { needs }))
    sim.up('h1', { db: spec(pinnedTo('h9')) })
    sim.until(90)
    assert.deepEqual(sim.planned(), [])
    assert.match(sim.job().obstacle!, /waits for db/)
    sim.up('h1', { db: spec() })
    sim.until(100)
    assert.deepEqual(sim.planned(), [60])
  })

  test('has missed a time that finds no host by its deadline, until a run succeeds', () => {
    const sim = simulateSchedule(scheduled(DAILY, pinnedTo('h9'), { deadline: 20_000 }))
    sim.until(79)
    assert.deepEqual(titlesOn(sim, 'h2'), [])
    sim.until(82)
    sim.up('h1', { report: scheduled(DAILY) })
    sim.until(100)
    assert.deepEqual(titlesOn(sim, 'h2'), ['the job shop/report has missed a run'])
    runNow(sim)
    sim.until(110)
    assert.deepEqual([sim.planned(), titlesOn(sim, 'h2')], [[100], []])
  })

  test('makes up nothing when its schedule changes', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, pinnedTo('h9')))
    sim.until(70)
    sim.up('h1', { report: scheduled('* * * * *') })
    sim.until(125)
    assert.deepEqual(sim.planned(), [120])
  })

  test('is not retried when it fails, and is a problem until its next success', () => {
    const sim = simulateSchedule(scheduled('* * * * *', { image: 'bad' }))
    sim.until(90)
    sim.up('h1', { report: scheduled('* * * * *', { version: 'bbbbbbbb' }) })
    sim.until(121)
    assert.deepEqual(titlesOn(sim, 'h2'), ['the job shop/report has failed'])
    sim.until(130)
    assert.deepEqual([sim.planned(), titlesOn(sim, 'h2')], [[60, 120], []])
  })

  test('has been failing since the first of its failures in a row', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, { image: 'bad' }))
    sim.until(19)
    const { planned: first } = sim.job().failure!
    sim.until(159)
    const { since, planned } = sim.job().failure!
    assert.deepEqual([since, Date.parse(planned) - Date.parse(first)], [first, 140_000])
  })

  test('is stopped at its time limit, and runs again at its next time', () => {
    const sim = simulateSchedule(scheduled('* * * * *', SLOW, { timeout: 20_000 }))
    sim.until(125)
    assert.ok(Math.abs(sim.runs()[0]!.lastSeen - 81) < 2)
    assert.equal(sim.job().failure?.reason, 'exceeded its time limit of 20s')
    assert.deepEqual(sim.planned(), [60, 120])
  })

  test('runs once for requests made during a run, after that run', () => {
    const sim = simulateSchedule(scheduled(DAILY, SLOW))
    for (const second of [70, 80]) {
      sim.until(second)
      runNow(sim)
    }
    sim.until(200)
    assert.deepEqual([sim.planned(), sim.overlaps()], [[60, 70], []])
    assert.deepEqual(
      sim.job().runs.map(({ manual }) => manual),
      [true, false],
    )
  })

  for (const [command, resume] of Object.entries({
    scale: (sim: ScheduleSimulation) => scale(sim, { report: 1 }),
    up: (sim: ScheduleSimulation) => sim.up('h1', { report: scheduled(EVERY_10_S, SLOW) }),
  }))
    test(`is stopped and suspended at 0 replicas, and makes up nothing after ${command}`, () => {
      const sim = simulateSchedule(scheduled(EVERY_10_S, SLOW))
      sim.until(15)
      scale(sim, { report: 0 })
      sim.until(44)
      assert.ok(sim.runs()[0]!.lastSeen < 17)
      assert.throws(() => runNow(sim), /it is suspended/)
      assert.deepEqual([sim.job().next_run, titlesOn(sim, 'h1')], [undefined, []])
      resume(sim)
      sim.until(55)
      assert.deepEqual(sim.planned(), [10, 50])
    })

  test('finishes its run on a drained host, and has its next one on another', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, SLOW))
    sim.until(15)
    const { id } = sim.lastHost()
    drain(sim, id)
    sim.until(80)
    assert.deepEqual(
      sim.job().runs.map(({ host, state }) => [host === id, state]),
      [
        [false, 'running'],
        [true, 'succeeded'],
      ],
    )
  })

  test('starts afresh after down and up', () => {
    const sim = simulateSchedule(scheduled(EVERY_10_S, { image: 'bad' }))
    sim.until(14)
    runNow(sim)
    sim.until(18)
    down(sim)
    sim.until(44)
    sim.up('h3', { report: scheduled(EVERY_10_S) })
    sim.until(48)
    assert.deepEqual(titlesOn(sim, 'h1'), [])
    sim.until(55)
    assert.deepEqual(sim.planned(), [10, 14, 50])
  })

  test('makes up nothing after down and up, although a run began before its host heard of down', () => {
    const report = scheduled(EVERY_10_S, pinnedTo('h3'))
    const sim = simulateSchedule(report)
    sim.until(19)
    sim.partition({ side: ['h3'] })
    down(sim)
    sim.until(21)
    sim.partition({ side: [] })
    sim.until(54)
    sim.up('h1', { report })
    sim.until(65)
    assert.deepEqual([sim.planned(), titlesOn(sim, 'h1')], [[10, 20, 60], []])
  })

  for (const [kind, plain] of Object.entries({ service: spec(), migration: job() }))
    test(`can be made from a ${kind}, and made one again`, () => {
      const sim = simulateSchedule(plain)
      sim.until(15)
      sim.up('h2', { report: scheduled('* * * * *', { version: 'bbbbbbbb' }) })
      sim.until(50)
      assert.deepEqual([sim.where('report'), sim.starts.length], [[], 1])
      sim.until(70)
      assert.equal(sim.planned().at(-1), 60)
      sim.up('h3', { report: plain })
      sim.until(190)
      assert.deepEqual([sim.starts.length, sim.job(), titlesOn(sim, 'h1')], [3, undefined, []])
    })

  test('is a problem if the hosts do not know its time zone', () => {
    const sim = simulateSchedule(scheduled(DAILY, {}, { timezone: 'Mars/Olympus' }))
    sim.until(15)
    assert.match(sim.job().failure!.reason, /do not understand/)
    assert.deepEqual(listWrites(sim, 60_000), [])
  })
})
