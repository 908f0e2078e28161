import { setTimeout as delay } from 'node:timers/promises'
import { ApiError } from './api-error.ts'

const FIRST_DELAY_MS = 100
const MAX_DELAY_MS = 5_000

/**
 * Yields from `open`, and opens it again whenever it ends or fails with a retryable error. The delay
 * grows until an item arrives again. Ends when `signal` aborts.
 */
export async function* withReconnect<T>(
  open: () => AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T, void, undefined> {
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      for await (const item of open()) {
        failures = 0
        yield item
      }
    } catch (error) {
      if (signal.aborted) return
      if (!(error instanceof ApiError) || !error.retryable) throw error
    }
    const ms = Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** Math.min(failures, 10))
    await delay(ms * (0.8 + 0.4 * Math.random()), undefined, { signal }).catch(() => {
      // An abort ends the loop.
    })
  }
}
