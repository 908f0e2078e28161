import { setTimeout as delay } from 'node:timers/promises'

/** Resolves after `ms`, or as soon as `signal` aborts. Never rejects. */
export const pause = async (ms: number, signal?: AbortSignal): Promise<void> => {
  await delay(ms, undefined, signal ? { signal } : {}).catch(() => {
    // An abort only ends the pause early.
  })
}

/**
 * Aborts after `ms`, or with `signal`. It replaces `AbortSignal.timeout`, which never fires in Node 20 once
 * it is garbage-collected, and `AbortSignal.any` does not keep it alive.
 */
export const deadlineSignal = (ms: number, signal?: AbortSignal): AbortSignal => {
  const deadline = new AbortController()
  const expire = () =>
    deadline.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  setTimeout(expire, ms).unref()
  return signal ? AbortSignal.any([signal, deadline.signal]) : deadline.signal
}

/** Resolves to the result of `work`, or to undefined after `ms`. */
export const waitAtMost = async <T>(work: Promise<T>, ms: number): Promise<T | undefined> => {
  const timer = new AbortController()
  const timeout = pause(Math.max(0, ms), timer.signal).then(() => undefined)
  try {
    return await Promise.race([work, timeout])
  } finally {
    timer.abort()
  }
}

/** The period of the checks that no event can replace. They share it, so that they wake the agent once. */
export const TICK_MS = 4_000
/** How often something that follows events is checked anyway, in case one was lost. */
export const RESYNC_MS = 60_000

export const DAY_MS = 86_400_000

/**
 * A delay of about `ms` that ends on a multiple of `ms`. Periodic checks then fire together, and wake
 * the process and the CPU once.
 */
export const alignedDelayMs = (ms: number): number => {
  const remainingMs = ms - (performance.now() % ms)
  return remainingMs < ms / 2 ? remainingMs + ms : remainingMs
}

/**
 * The delay before retry `attempt` (0 is the first): `firstMs`, doubling up to `maxMs`, with up to ±20 %
 * jitter so that many clients spread out. `random` returns a value in [0, 1).
 */
export const backoffMs = (
  attempt: number,
  { firstMs, maxMs }: { firstMs: number; maxMs: number },
  random: () => number = Math.random,
): number => {
  const base = Math.min(maxMs, firstMs * 2 ** Math.min(attempt, 30))
  return Math.min(maxMs, Math.round(base * (0.8 + 0.4 * random())))
}

/** Resolves when `signal` aborts. */
export const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })

/** Unix ms from a monotonic clock, which is unaffected by changes to the system time. */
export const monotonicNow = (): number => performance.timeOrigin + performance.now()

const OFFSET_STEP_MS = 10_000

/**
 * How far the wall clock is ahead of the monotonic clock, rounded to 10 s. They diverge when the system
 * time is set, and while the machine is suspended.
 */
export const wallClockOffsetMs = (): number =>
  Math.round((Date.now() - monotonicNow()) / OFFSET_STEP_MS) * OFFSET_STEP_MS

type PollOptions = {
  timeoutMs: number
  intervalMs: number
  signal?: AbortSignal | undefined
  /** A monotonic clock. */
  now?: () => number
}

/**
 * Calls `check` until its result is truthy, at least once, and resolves to that result. Resolves to
 * undefined when the time is up or `signal` aborts.
 */
export const pollUntil = async <T>(
  check: () => T | false | undefined | Promise<T | false | undefined>,
  { timeoutMs, intervalMs, signal, now = () => performance.now() }: PollOptions,
): Promise<T | undefined> => {
  const deadline = now() + timeoutMs
  do {
    const result = await check()
    if (result) return result
    const remainingMs = deadline - now()
    if (remainingMs <= 0) break
    await pause(Math.min(intervalMs, remainingMs), signal)
  } while (!signal?.aborted)
  return undefined
}
