/** A signal for one call, and its end, which frees what waits for it. */
export type TimeoutSignal = {
  signal: AbortSignal
  /** The time does not run any more. */
  began(): void
  end(): void
}

/**
 * A signal that aborts together with `signal`, or with the reason `late()` after `ms`. For calls that
 * come every second of a node's life: each `AbortSignal.any` leaves 64 bytes with the signal that
 * lives longer (Node 20).
 */
export const createTimeoutSignal = (
  signal: AbortSignal,
  ms: number,
  late: () => unknown,
): TimeoutSignal => {
  const own = new AbortController()
  const onAbort = (): void => own.abort(signal.reason)
  const timer = setTimeout(() => own.abort(late()), ms)
  if (signal.aborted) onAbort()
  else signal.addEventListener('abort', onAbort, { once: true })
  return {
    signal: own.signal,
    began: () => clearTimeout(timer),
    end: () => {
      clearTimeout(timer)
      signal.removeEventListener('abort', onAbort)
    },
  }
}
