/** Waiters woken per turn of the event loop, so that other requests are served in between. */
const WAKE_BATCH_SIZE = 8

export type Notifier = {
  /** Wakes every current waiter once. */
  notify(): void
  /** Resolves at the next `notify`, after `ms`, or when `signal` aborts. */
  wait(ms: number, signal: AbortSignal): Promise<void>
}

// A single shared promise would retain memory for every timed-out waiter until the next change.
export const createNotifier = (): Notifier => {
  const waiters = new Set<() => void>()
  return {
    notify: () => {
      const pending = [...waiters]
      const wakeBatch = (): void => {
        for (const wake of pending.splice(0, WAKE_BATCH_SIZE)) wake()
        if (pending.length > 0) setImmediate(wakeBatch)
      }
      wakeBatch()
    },
    wait: (ms, signal) =>
      new Promise((resolve) => {
        if (signal.aborted) return resolve()
        const wake = () => {
          clearTimeout(timer)
          waiters.delete(wake)
          signal.removeEventListener('abort', wake)
          resolve()
        }
        const timer = setTimeout(wake, ms)
        waiters.add(wake)
        signal.addEventListener('abort', wake)
      }),
  }
}
