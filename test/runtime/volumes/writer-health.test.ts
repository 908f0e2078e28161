import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isCheckDue } from '../../../src/runtime/volumes/copies/writer-health.ts'

const at = (seconds: number): string => new Date(seconds * 1000).toISOString()
const MINUTELY = { Test: ['CMD', 'true'], Interval: 60e9, Retries: 2 }

describe('100 s after the start, a copy runs the health check itself', () => {
  const cases = [
    ['if the engine never has', MINUTELY, undefined, 0, true],
    ['if the engine has not for an interval', MINUTELY, 30, 0, true],
    ['while the engine counts failures', MINUTELY, 90, 1, true],
    ['but not soon after a success', MINUTELY, 90, 0, false],
    ["but not after the engine's verdict", MINUTELY, 30, 2, false],
    ['but not within the first interval', { ...MINUTELY, Interval: 120e9 }, undefined, 0, false],
    ['but not if it is disabled', { Test: ['NONE'] }, undefined, 0, false],
  ] as const
  for (const [title, Healthcheck, checkedAt, FailingStreak, isDue] of cases)
    test(title, () => {
      const Health = { FailingStreak, Log: checkedAt ? [{ End: at(checkedAt) }] : null }
      const inspect = { Config: { Healthcheck }, State: { StartedAt: at(0), Health } }
      assert.equal(isCheckDue(inspect as never, 100_000), isDue)
    })
})
