import type { DockerError } from '../errors.ts'

type Destroyable = { destroy(error: Error): unknown }

export type Deadline = {
  /** Changes what a timeout or abort destroys. */
  setTarget(target: Destroyable): void
  /** Restarts the timer, or stops it if `ms` is undefined. */
  reset(ms: number | undefined): void
  /** Stops the timer permanently. */
  end(): void
}

/** Destroys its target when the timer expires or `signal` aborts. Readers of the target get that error. */
export const createDeadline = (
  initialTarget: Destroyable,
  createTimeoutError: (ms: number) => DockerError,
  signal?: AbortSignal,
): Deadline => {
  let target = initialTarget
  let timer: NodeJS.Timeout | undefined
  let hasEnded = false
  const onAbort = () => target.destroy(toAbortError(signal))
  signal?.addEventListener('abort', onAbort, { once: true })
  return {
    setTarget(next) {
      target = next
    },
    reset(ms) {
      clearTimeout(timer)
      if (ms !== undefined && !hasEnded)
        timer = setTimeout(() => target.destroy(createTimeoutError(ms)), ms)
    },
    end() {
      hasEnded = true
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
    },
  }
}

/** The abort reason as an Error, which `destroy` requires. */
const toAbortError = (signal?: AbortSignal): Error =>
  signal?.reason instanceof Error ? signal.reason : new Error('aborted', { cause: signal?.reason })
