/** Unix ms by a clock that nobody sets: it only goes forward, at the pace of time. */
export const monotonicNow = (): number => performance.timeOrigin + performance.now()

const STEP_MS = 10_000

/**
 * How many ms the clock that people see is ahead of the steady one, in steps of 10 s: it is set, and
 * goes on while the machine sleeps.
 */
export const wallClockOffsetMs = (): number =>
  Math.round((Date.now() - monotonicNow()) / STEP_MS) * STEP_MS
