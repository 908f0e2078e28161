import { SerfnodeError } from '../lib/errors.ts'
import { pause } from '../lib/wait.ts'

const WITHIN_MS = 6_000

/** Repeats a call that fails for a reason that may pass, for up to six seconds. */
export const retryBriefly = async <T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> => {
  const until = performance.now() + WITHIN_MS
  for (let tries = 1; ; tries++) {
    try {
      return await call()
    } catch (error) {
      const isPassing = error instanceof SerfnodeError && error.retryable
      if (signal.aborted || !isPassing || performance.now() > until) throw error
      await pause(500 * tries, signal)
    }
  }
}
