import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { down, scale, titlesOn } from './simulated-policies.ts'
import { DAILY, EVERY_10_S, scheduled, simulateSchedule } from './simulated-schedules.ts'

const backupJob = (cron: string, backup = 'bucket', changes = {}) =>
  scheduled(cron, changes, { backup })

describe('the record of a backup job', () => {
  test('remembers the last good run after the log of runs has lost it, and its host has died', () => {
    const sim = simulateSchedule(backupJob(EVERY_10_S))
    sim.until(15)
    const { backup } = sim.job()
    assert.match(backup?.last_good ?? '', /^2027-01-15T08:00:1/)
    sim.up('h1', { report: backupJob(EVERY_10_S, 'bucket', { image: 'bad', version: 'bbbbbbbb' }) })
    sim.until(400)
    assert.match(titlesOn(sim, 'h1').join(), /the backup of shop has failed/)
    sim.lastHost().kill()
    sim.until(450)
    assert.deepEqual(sim.job().backup, backup)
  })

  test('keeps its series while it is suspended, and begins another after down or with another repository', () => {
    const sim = simulateSchedule(backupJob(DAILY))
    sim.until(70)
    const first = sim.job().backup
    scale(sim, { report: 0 })
    sim.until(80)
    assert.deepEqual(sim.job().backup, first)

    sim.up('h1', { report: backupJob(DAILY, 'other') })
    sim.until(90)
    const second = sim.job().backup
    down(sim)
    sim.until(120)
    sim.up('h1', { report: backupJob(DAILY, 'other') })
    sim.until(130)
    const all = [first, second, sim.job().backup]
    assert.equal(new Set(all.map((each) => each?.series)).size, 3)
    assert.deepEqual(
      all.map((each) => each?.last_good !== undefined),
      [true, false, false],
    )
  })

  test('is not kept for another job', () => {
    const sim = simulateSchedule(scheduled(DAILY))
    sim.until(70)
    assert.equal(sim.job().backup, undefined)
  })
})
