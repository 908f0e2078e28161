// Repeats a transfer whose connection has broken, or whose other host is away for a moment.
import { describeError, isRetryable } from '../../lib/errors.ts'
import { backoffMs } from '../../lib/time.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { hostName } from '../../scheduler/state.ts'
import { isWorking } from '../../scheduler/view.ts'
import type { CustodyContext } from './custody-context.ts'

type Resumption = {
  /** The id of the other host. */
  to: string
  maxAttempts: number
  onInterrupted?(reason: string): void
  signal: AbortSignal
}

const BACKOFF = { firstMs: 1_000, maxMs: 30_000 }
/** The simulation must be repeatable. */
const NO_JITTER = (): number => 0.5
const MAX_ABSENCE_MS = 120_000

/** An attempt must keep what the ones before have sent. Its signal aborts when the other host goes away. */
export const withResumption = async (
  context: CustodyContext,
  { to, maxAttempts, onInterrupted, signal }: Resumption,
  attempt: (signal: AbortSignal) => Promise<void>,
): Promise<void> => {
  const { until, now } = context
  for (let count = 1; ; count++) {
    const interruption = await runAttempt(context, to, signal, attempt)
    if (!interruption) return
    if (count === maxAttempts)
      throw new SchedulerError('conflict', `it was interrupted ${count} times: ${interruption}`)
    onInterrupted?.(interruption)
    const delayMs = backoffMs(count - 1, BACKOFF, NO_JITTER)
    const retryAt = now() + delayMs
    const view = await until(() => now() >= retryAt, {
      what: 'a retry',
      timeoutMs: delayMs,
      signal,
    })
    const what = `${hostName(view.state, to)} to answer`
    await until((next) => isWorking(next, to), { what, timeoutMs: MAX_ABSENCE_MS, signal })
  }
}

/** Resolves to the reason if it was interrupted, and rejects with any other failure. */
const runAttempt = async (
  { until }: CustodyContext,
  to: string,
  signal: AbortSignal,
  attempt: (signal: AbortSignal) => Promise<void>,
): Promise<string | undefined> => {
  const [absence, ended] = [new AbortController(), new AbortController()]
  const watch = { what: 'an absence', timeoutMs: Number.POSITIVE_INFINITY, signal: ended.signal }
  until((view) => !isWorking(view, to), watch).then(
    ({ state }) => absence.abort(`${hostName(state, to)} does not answer`),
    () => {
      // The attempt has ended first.
    },
  )
  try {
    await attempt(AbortSignal.any([signal, absence.signal]))
    return undefined
  } catch (error) {
    signal.throwIfAborted()
    if (absence.signal.aborted) return absence.signal.reason
    if (isRetryable(error)) return describeError(error)
    throw error
  } finally {
    ended.abort()
  }
}
