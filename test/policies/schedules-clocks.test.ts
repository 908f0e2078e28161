import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { spec } from '../runtime/replicas/fixtures.ts'
import { listWrites, pinnedTo, titlesOn } from './simulated-policies.ts'
import { DAILY, EVERY_10_S, repeated, scheduled, simulateSchedule } from './simulated-schedules.ts'

describe('a wrong clock', () => {
  const YEAR_MS = 365 * 86_400_000

  test('repeats no run when it is set back', () => {
    const sim = simulateSchedule(scheduled('* * * * *'))
    sim.until(610)
    Object.assign(sim.lastHost(), { skewMs: -500_000, wakeAt: 0 })
    sim.until(1_170)
    assert.deepEqual([repeated(sim), sim.planned().at(-1), sim.job().failure], [[], 660, undefined])
  })

  for (const [when, skewMs] of [
    ['ahead', YEAR_MS],
    ['behind', -YEAR_MS],
  ] as const) {
    test(`that was a year ${when} does not keep the job from running once it is right`, () => {
      const sim = simulateSchedule(scheduled(EVERY_10_S))
      sim.until(15)
      Object.assign(sim.lastHost(), { skewMs, wakeAt: 0 })
      sim.until(35)
      Object.assign(sim.lastHost(), { skewMs: 0, wakeAt: 0 })
      sim.until(55)
      assert.deepEqual([sim.planned().slice(-2), sim.job().failure], [[40, 50], undefined])
    })

    test(`that is a year ${when} on another host changes nothing`, () => {
      const sim = simulateSchedule(scheduled(EVERY_10_S))
      sim.until(15)
      for (const host of sim.hosts) if (host !== sim.lastHost()) host.skewMs = skewMs
      sim.until(45)
      assert.deepEqual([sim.planned(), sim.job().failure], [[10, 20, 30, 40], undefined])
    })

    test(`that is a year ${when} on any host causes no endless writes before the first run`, () => {
      for (const id of ['h1', 'h2', 'h3']) {
        const sim = simulateSchedule(
          scheduled(DAILY, {
            ...pinnedTo('h2'),
            needs: [{ service: 'db', condition: 'service_started' }],
          }),
        )
        sim.up('h1', { db: spec(pinnedTo('h9')) })
        Object.assign(sim.host(id), { skewMs, wakeAt: 0 })
        sim.until(80)
        assert.deepEqual(listWrites(sim, 5_000), [], id)
      }
    })
  }

  test('on another host does not keep a new job from its first run', () => {
    for (const skewMs of [YEAR_MS, -YEAR_MS]) {
      const sim = simulateSchedule(scheduled(DAILY, pinnedTo('h2')))
      Object.assign(sim.host('h1'), { skewMs, wakeAt: 0 })
      sim.until(50)
      assert.deepEqual(titlesOn(sim, 'h3'), [])
      sim.until(65)
      assert.deepEqual(sim.planned(), [60])
    }
  })
})
