import assert from 'node:assert/strict'
import { pause } from '../../src/lib/time.ts'

/**
 * How long a condition may take to come true. It only ends a test that would wait for ever: how quick
 * something is depends on the machine, and is measured in bench/. An event may be a minute late by nature
 * (docs/nodes/events.md). What takes longer has a `within` of its own, and nothing has less.
 */
export const PATIENCE_MS = Number(process.env['TEST_PATIENCE_MS'] ?? 180_000)

/**
 * Looking costs time of the processor, which others need: the longer the wait lasts, and the longer a look
 * takes, the less often.
 */
const SELDOM = 0.1
const LOOKS = 2
const MOST_PAUSE_MS = 1_000

let waiting = 0
let since = 0
/** The runner's reporter reads it: it is the time that a quicker processor would not save. */
const counted = Object.assign(globalThis, { waitedForConditionsMs: 0 })

/** Several conditions that are waited for at the same time count once. */
const countWait = async <T>(wait: () => Promise<T>): Promise<T> => {
  if (waiting === 0) since = performance.now()
  waiting += 1
  try {
    return await wait()
  } finally {
    waiting -= 1
    if (waiting === 0) counted.waitedForConditionsMs += performance.now() - since
  }
}

/**
 * Calls `probe` until it returns without throwing and hands its value on; after `within` ms the
 * last error is thrown with the time waited, so a failed wait says what it last saw. Not with
 * `assert.ok(condition)`: for its message it reads and parses this very file at each failure, for
 * seconds at worst, while nothing else runs.
 */
export const eventually = <T>(
  probe: () => T | Promise<T>,
  { within = PATIENCE_MS, every = 50 }: { within?: number; every?: number } = {},
): Promise<T> =>
  countWait(async () => {
    const start = performance.now()
    for (;;) {
      const looked = performance.now()
      try {
        return await probe()
      } catch (error) {
        const now = performance.now()
        const waited = now - start
        if (waited > within) {
          const text = `not within ${within / 1000} s: ${(error as Error).message}`
          throw new Error(text, { cause: error })
        }
        const rest = Math.max(waited * SELDOM, (now - looked) * LOOKS)
        await pause(Math.max(every, Math.min(rest, MOST_PAUSE_MS)))
      }
    }
  })

/** Waits until what `look` gives is `wanted`. */
export const untilEqual = <T>(look: () => T | Promise<T>, wanted: NoInfer<T>): Promise<void> =>
  eventually(async () => assert.deepEqual(await look(), wanted), { every: 100 })

/** Waits until the text that `look` gives matches, and gives it. */
export const untilMatch = (look: () => string | Promise<string>, wanted: RegExp): Promise<string> =>
  eventually(
    async () => {
      const text = await look()
      assert.match(text, wanted)
      return text
    },
    { every: 100 },
  )
