export type Deferred<T> = {
  promise: Promise<T>
  resolve: (value: T) => void
  reject: (error: unknown) => void
}

/** Promise.withResolvers, which Node 20 lacks. */
export const deferred = <T = void>(): Deferred<T> => {
  let resolve!: (value: T) => void
  let reject!: (error: unknown) => void
  const promise = new Promise<T>((yes, no) => {
    resolve = yes
    reject = no
  })
  return { promise, resolve, reject }
}

/** Looks at once and again after each change. `changes` collects already, so that none in between is missed. */
export const runOnEachChange = async (
  changes: AsyncIterable<unknown>,
  look: () => void | Promise<void>,
): Promise<void> => {
  await look()
  for await (const _ of changes) await look()
}

/** A line of deeds: each begins when the one before has ended, well or not. */
export const createSerialQueue = () => {
  let last: Promise<unknown> = Promise.resolve()
  return <T>(act: () => Promise<T>): Promise<T> => {
    const mine = last.then(act)
    last = mine.catch(() => {})
    return mine
  }
}

/** Wakes a loop that waits. While it is busy, any number of calls of `now()` end its next wait. */
export const createWaker = () => {
  let resolve: (() => void) | undefined
  let pending = false
  return {
    now: (): void => {
      if (resolve) resolve()
      else pending = true
    },
    /** Resolves at the next `now()`, after `ms`, or on abort. */
    next: (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((done) => {
        const end = (): void => {
          clearTimeout(timer)
          signal.removeEventListener('abort', end)
          resolve = undefined
          pending = false
          done()
        }
        const timer = setTimeout(end, ms)
        signal.addEventListener('abort', end, { once: true })
        resolve = end
        if (pending || signal.aborted) end()
      }),
  }
}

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
