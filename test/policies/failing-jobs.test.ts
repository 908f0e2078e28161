import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { requestRun } from '../../src/policies/schedules/advance-schedules.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import { afterJob, job } from '../scheduler/job-fixtures.ts'
import { simulateAlerts } from './simulated-alerts.ts'
import {
  CRASH_LOOP,
  diagnoseView,
  listWrites,
  reportStatus,
  titlesOn,
} from './simulated-policies.ts'
import { DAILY, SLOW, scheduled, simulateSchedule } from './simulated-schedules.ts'

type Status = Partial<TaskStatus>

const EXIT = { last_reason: 'exited with code 1', reason_code: 'exit', last_lines: ['no login'] }
const RETRIED: Record<string, Status> = {
  'fails at once': { ...CRASH_LOOP, ...EXIT, restarts: 2 },
  // That is no crash loop.
  'fails late in each try': { ...EXIT, restarts: 3 },
  'cannot be started again': { ...EXIT, state: 'backoff', reason_code: 'other' },
}
const FAILED = ['the job shop/report has failed']

/** The run of second 60 has this status until `recover`, and succeeds a minute after its start. */
const retrying = (status: Status, cron = DAILY) => {
  const sim = simulateSchedule(scheduled(cron, SLOW))
  sim.until(65)
  const observers = sim.hosts.map(({ engine }) => engine.observe)
  const recover = (): void => {
    for (const [index, host] of sim.hosts.entries()) {
      host.engine.observe = observers[index]!
      host.wakeAt = 0
    }
  }
  reportStatus(sim, 'report/1', status)
  sim.until(70)
  return { ...sim, recover }
}

const runNow = (sim: ReturnType<typeof retrying>): void =>
  sim.on('h2', (table, view) => requestRun(table, view, 'shop/report'))

describe('a scheduled run that is retried', () => {
  for (const [how, status] of Object.entries(RETRIED))
    test(`and ${how} is a problem until a try succeeds`, () => {
      const sim = retrying(status)
      assert.deepEqual(titlesOn(sim, 'h2'), FAILED)
      assert.match(diagnoseView(sim.host('h3').view!)[0]!.detail!, /code 1.*no login.*retried/)
      assert.match(sim.job().runs[0]!.reason!, /no login/)
      assert.deepEqual(listWrites(sim, 20_000), [])
      sim.recover()
      sim.until(115)
      assert.deepEqual(titlesOn(sim, 'h2'), FAILED)
      sim.until(125)
      assert.deepEqual([sim.planned(), titlesOn(sim, 'h2')], [[60], []])
    })

  test('is no problem after two failures, and no other run replaces it', () => {
    const sim = retrying({ ...EXIT, state: 'backoff', restarts: 1 })
    runNow(sim)
    sim.until(100)
    assert.deepEqual([sim.planned(), titlesOn(sim, 'h2')], [[60], []])
  })

  test('gives way to a run that a user asks for, whose success ends the problem', () => {
    const sim = retrying(RETRIED['fails at once']!)
    sim.up('h1', { report: scheduled(DAILY, { version: 'bbbbbbbb' }) })
    runNow(sim)
    for (let count = 0; count < 50 && sim.job().runs[0]?.state === 'running'; count++) sim.run(100)
    sim.recover()
    sim.until(90)
    const { runs } = sim.job()
    assert.deepEqual(
      [runs.map(({ state }) => state), titlesOn(sim, 'h2'), sim.overlaps()],
      [['succeeded', 'failed'], [], []],
    )
    assert.match(runs[1]!.reason!, /code 1.*next run/)
  })

  test('gives way at the next time, but not in a try that began before it', () => {
    const startsOf = (since: string): number[] => {
      const sim = retrying({ ...EXIT, restarts: 3, since }, '0,30 1 8 * * *')
      sim.until(100)
      return sim.planned()
    }
    assert.deepEqual(['2027-01-15T08:01:29Z', '2027-01-15T08:01:31Z'].map(startsOf), [
      [60],
      [60, 90],
    ])
  })
})

describe('a migration that is retried', () => {
  const received = (status: Status): string[] => {
    const sim = simulateAlerts({ migrate: job('slow'), web: afterJob() })
    const observers = sim.hosts.map(({ engine }) => engine.observe)
    reportStatus(sim, 'migrate/1', status)
    sim.run(20_000)
    for (const [index, { engine }] of sim.hosts.entries()) engine.observe = observers[index]!
    sim.run(90_000)
    return sim.received()
  }

  for (const [how, status] of Object.entries(RETRIED))
    test(`and ${how} is one alert, and one all-clear`, () => {
      const title = 'the job shop/migrate keeps failing'
      assert.deepEqual(received(status), [`warning: ${title}`, `resolved: ${title}`])
    })

  test('is no alert after two failures, or when a user starts it again after earlier ones', () => {
    assert.deepEqual([{ ...EXIT, restarts: 2 }, { restarts: 5 }].flatMap(received), [])
  })
})
