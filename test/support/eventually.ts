import assert from 'node:assert/strict'
import { pause } from '../../src/lib/time.ts'

/**
 * How long a condition may take to come true. It only ends a test that would hang: speed depends on the
 * machine and is measured in bench/. An event may legitimately be a minute late (docs/reference/events.md).
 * A wait may pass a longer `within`, but never a shorter one.
 */
export const PATIENCE_MS = Number(process.env['TEST_PATIENCE_MS'] ?? 180_000)

// Polling costs processor time that other tests need, so the pause grows with the time waited so far and
// with the duration of a probe.
const PAUSE_PER_WAITED = 0.1
const PAUSE_PER_PROBE = 2
const MAX_PAUSE_MS = 1_000

let waiting = 0
let since = 0
/** Read by the runner's reporter. This is the time that a faster processor would not save. */
const totals = Object.assign(globalThis, { waitedForConditionsMs: 0 })

/** Overlapping waits count once. */
const countWait = async <T>(wait: () => Promise<T>): Promise<T> => {
  if (waiting === 0) since = performance.now()
  waiting += 1
  try {
    return await wait()
  } finally {
    waiting -= 1
    if (waiting === 0) totals.waitedForConditionsMs += performance.now() - since
  }
}

/**
 * Calls `probe` until it returns without throwing, and returns its value. After `within` ms it throws the
 * last error, so a failed wait says what it last saw. Do not probe with a bare `assert.ok(condition)`: to
 * build its message, Node parses the source file at each failure, which can block for seconds.
 */
export const eventually = <T>(
  probe: () => T | Promise<T>,
  { within = PATIENCE_MS, every = 50 }: { within?: number; every?: number } = {},
): Promise<T> =>
  countWait(async () => {
    const start = performance.now()
    for (;;) {
      const probeStart = performance.now()
      try {
        return await probe()
      } catch (error) {
        const now = performance.now()
        const waited = now - start
        if (waited > within) {
          const text = `not within ${within / 1000} s: ${(error as Error).message}`
          throw new Error(text, { cause: error })
        }
        const backoff = Math.max(waited * PAUSE_PER_WAITED, (now - probeStart) * PAUSE_PER_PROBE)
        await pause(Math.max(every, Math.min(backoff, MAX_PAUSE_MS)))
      }
    }
  })

/** Waits until `read` returns `expected`. */
export const untilEqual = <T>(read: () => T | Promise<T>, expected: NoInfer<T>): Promise<void> =>
  eventually(async () => assert.deepEqual(await read(), expected), { every: 100 })

/** Waits until the text that `read` returns matches, and returns it. */
export const untilMatch = (
  read: () => string | Promise<string>,
  expected: RegExp,
): Promise<string> =>
  eventually(
    async () => {
      const text = await read()
      assert.match(text, expected)
      return text
    },
    { every: 100 },
  )
