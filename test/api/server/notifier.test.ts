import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createNotifier } from '../../../src/api/server/watch/notifier.ts'

const LONG_MS = 60_000

describe('the notifier', () => {
  test('wakes all waiters, yielding to the event loop in between', async () => {
    const notifier = createNotifier()
    let woken = 0
    const waiters = Array.from({ length: 100 }, async () => {
      await notifier.wait(LONG_MS, new AbortController().signal)
      woken++
    })
    notifier.notify()
    const wokenPerTurn: number[] = []
    while (woken < 100) {
      await new Promise((resolve) => setImmediate(resolve))
      wokenPerTurn.push(woken)
    }
    await Promise.all(waiters)
    assert.ok(wokenPerTurn.length > 5, `only ${wokenPerTurn.length} turns`)
  })

  test('wakes a waiter once, and a later waiter only at the next notification', async () => {
    const notifier = createNotifier()
    const stop = new AbortController()
    const first = notifier.wait(LONG_MS, stop.signal)
    notifier.notify()
    notifier.notify()
    await first
    let later = false
    const second = notifier.wait(LONG_MS, stop.signal).then(() => {
      later = true
    })
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(later, false)
    notifier.notify()
    await second
  })

  test('ends a wait on timeout and on abort, even if the signal was already aborted', async () => {
    const notifier = createNotifier()
    const stop = new AbortController()
    await notifier.wait(1, stop.signal)
    const waiting = notifier.wait(LONG_MS, stop.signal)
    stop.abort()
    await waiting
    await notifier.wait(LONG_MS, stop.signal)
  })
})
