export type BreakerState = 'closed' | 'open' | 'half-open'

type CircuitBreakerOptions = {
  now: () => number
  /** The number of consecutive failures that opens the breaker. */
  failures?: number
  firstMs?: number
  maxMs?: number
}

/**
 * Keeps a handler that always fails from running for every event. After several consecutive failures
 * the breaker opens and refuses. After a pause it allows one trial run: success closes it, and failure
 * doubles the pause.
 */
export const createCircuitBreaker = (options: CircuitBreakerOptions) => {
  const { now, failures: limit = 5, firstMs = 10_000, maxMs = 300_000 } = options
  let failures = 0
  let pauses = 0
  let retryAt: number | undefined
  let isTrialRunning = false

  return {
    state: (): BreakerState => {
      if (retryAt === undefined) return 'closed'
      return isTrialRunning || now() >= retryAt ? 'half-open' : 'open'
    },
    /** When the next trial run is allowed; undefined while the breaker is closed. */
    retryAt: (): number | undefined => retryAt,
    /** Whether a run may start, must wait for the trial run, or is refused. */
    gate: (): 'go' | 'wait' | 'refuse' => {
      if (retryAt === undefined) return 'go'
      if (isTrialRunning) return 'wait'
      return now() >= retryAt ? 'go' : 'refuse'
    },
    started: (): void => {
      isTrialRunning = retryAt !== undefined
    },
    succeeded: (): void => {
      failures = 0
      pauses = 0
      retryAt = undefined
      isTrialRunning = false
    },
    failed: (): void => {
      failures++
      // Ignore runs that started before the breaker opened.
      if (retryAt !== undefined && !isTrialRunning) return
      if (failures < limit && !isTrialRunning) return
      isTrialRunning = false
      retryAt = now() + Math.min(maxMs, firstMs * 2 ** Math.min(pauses++, 20))
    },
  }
}
