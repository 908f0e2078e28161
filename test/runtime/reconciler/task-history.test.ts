import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  hasSettled,
  newHistory,
  recordExit,
  recordFailure,
  recordImageFailure,
  recordRunning,
  type TaskHistory,
} from '../../../src/runtime/reconciler/task-history.ts'
import { container } from '../fixtures.ts'

const random = () => 0.5
const exited = (at: number, upMs = 1) =>
  container('a', { status: 'exited', startedAt: at - upMs, finishedAt: at, exitCode: 1 })
const exit = (history: TaskHistory, at: number, upMs?: number) =>
  recordExit(history, exited(at, upMs), { now: at, random, downtimeEndedAt: 1000 })
const requestStart = (history: TaskHistory): TaskHistory => ({ ...history, isStartRequested: true })

describe('a child that exits', () => {
  test('waits 100 ms, doubling up to 60 s', () => {
    let history = { ...newHistory(), hasStarted: true }
    const waits: number[] = []
    for (let at = 0; at < 12; at += 1) {
      history = exit(history, 10_000 + at)
      waits.push(history.delayMs)
      assert.equal(history.notBefore, 10_000 + at + history.delayMs)
    }
    assert.deepEqual(waits.slice(0, 4), [100, 200, 400, 800])
    assert.deepEqual(waits.slice(-2), [60_000, 60_000])
    assert.equal(history.reason, 'exited with code 1')
  })

  test('waits 100 ms again after it was up for 10 s', () => {
    const history = { ...newHistory(), hasStarted: true, failures: 7 }
    assert.equal(exit(history, 20_000, 9_999).failures, 8)
    assert.equal(exit(history, 20_000, 10_000).delayMs, 100)
  })

  test('is counted once for each exit', () => {
    const once = exit({ ...newHistory(), hasStarted: true }, 10_000)
    assert.deepEqual(exit(once, 10_000), once)
    assert.equal(exit(once, 10_001).failures, 2)
  })

  test('before its node started has not failed', () => {
    const history = exit(newHistory(), 1000)
    assert.equal(history.failures, 0)
    assert.equal(history.notBefore, 0)
    assert.equal(history.hasStarted, false)
  })

  test('waits longer after a kill or an adoption, because a stop event may still arrive', () => {
    const at = { now: 5000, random, downtimeEndedAt: 1000 }
    const started = { ...newHistory(), hasStarted: true }
    assert.equal(
      recordExit(started, exited(5000), { ...at, manualAction: 'killed' }).delayMs,
      2_000,
    )
    assert.equal(recordExit(newHistory(), exited(5000), at).delayMs, 300)
    assert.equal(recordExit(started, exited(5000), { ...at, manualAction: 'stopped' }).failures, 0)
  })

  test('before it was ever observed running still counts as started, and its restarts are counted', () => {
    let history = requestStart(newHistory())
    history = exit(history, 2000)
    assert.equal(history.hasStarted, true)
    assert.equal(history.restarts, 0)
    assert.equal(history.delayMs, 100)
    history = exit(requestStart(history), 3000)
    assert.equal(history.restarts, 1)
  })
})

describe('a running child', () => {
  test('counts as up at once if it was adopted, and after a moment if we started it', () => {
    const adopted = recordRunning(newHistory(), container('a'), { now: 5000 })
    assert.equal(hasSettled(adopted, 5000), true)
    const startedByUs = recordRunning(requestStart(newHistory()), container('a'), { now: 5000 })
    assert.equal(hasSettled(startedByUs, 5299), false)
    assert.equal(hasSettled(startedByUs, 5300), true)
  })

  test('counts as up after the length of its last backoff, but at most 10 s', () => {
    const crashed = requestStart({ ...newHistory(), hasStarted: true, failures: 5, delayMs: 1600 })
    const again = recordRunning(crashed, container('a'), { now: 5000 })
    assert.equal(again.run?.upAt, 6600)
    assert.equal(again.restarts, 1)
    const worse = recordRunning({ ...crashed, delayMs: 60_000 }, container('a'), { now: 5000 })
    assert.equal(worse.run?.upAt, 15_000)
  })

  test('has recovered after 10 s', () => {
    const crashed = requestStart({ ...newHistory(), failures: 5, delayMs: 1600 })
    const again = recordRunning(crashed, container('a'), { now: 5000 })
    assert.equal(recordRunning(again, container('a'), { now: 14_999 }).failures, 5)
    assert.equal(recordRunning(again, container('a'), { now: 15_000 }).failures, 0)
  })
})

test('a start that the engine refuses backs off like an exit', () => {
  const failure = { code: 'other', reason: 'no such file' } as const
  const once = recordFailure(requestStart(newHistory()), failure, { now: 0, random })
  assert.equal(once.delayMs, 100)
  assert.equal(once.isStartRequested, false)
  assert.equal(recordFailure(once, failure, { now: 0, random }).delayMs, 200)
})

test('a missing image is retried after 10 s, doubling up to 5 min', () => {
  let history = newHistory()
  const waits: number[] = []
  for (let at = 0; at < 7; at += 1) {
    history = recordImageFailure(history, 'not here', { now: 0, random })
    waits.push(history.image.notBefore / 1000)
  }
  assert.deepEqual(waits, [10, 20, 40, 80, 160, 300, 300])
  assert.equal(history.notBefore, 0)
})
