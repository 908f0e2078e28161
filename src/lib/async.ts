import { setMaxListeners } from 'node:events'

export type Deferred<T> = {
  promise: Promise<T>
  resolve: (value: T) => void
  reject: (error: unknown) => void
}

/** Promise.withResolvers, which Node 20 lacks. */
export const deferred = <T = void>(): Deferred<T> => {
  let resolve!: (value: T) => void
  let reject!: (error: unknown) => void
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise, resolve, reject }
}

/** Runs `action` now and after each change. `changes` must already be subscribed, so that none is missed. */
export const runOnEachChange = async (
  changes: AsyncIterable<unknown>,
  action: () => void | Promise<void>,
): Promise<void> => {
  await action()
  for await (const _ of changes) await action()
}

/**
 * Runs loops until all have ended. If one throws, the others are aborted and awaited before the
 * error is passed on, so that a caller who starts over does not run them twice. Each loop has to end
 * with the signal that it is given.
 */
export const runTogether = async (
  signal: AbortSignal,
  loops: readonly ((signal: AbortSignal) => Promise<unknown> | undefined)[],
): Promise<void> => {
  const failure = new AbortController()
  const shared = AbortSignal.any([signal, failure.signal])
  setMaxListeners(0, shared)
  await Promise.all(
    loops.map(async (loop) => {
      try {
        await loop(shared)
      } catch (error) {
        failure.abort(error)
      }
    }),
  )
  failure.signal.throwIfAborted()
}

/** Like `Promise.all`, but leaves no work running. Of several failures, it throws the first in the list. */
export const allEnded = async <Work extends readonly unknown[] | []>(work: Work) => {
  await Promise.allSettled(work)
  return Promise.all(work)
}

/** Works on up to `limit` items at once, in their order. Rejects with the first failure, while the rest go on. */
export const forEachConcurrently = async <T>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> => {
  const queue = items.values()
  const worker = async (): Promise<void> => {
    for (const item of queue) await work(item)
  }
  await Promise.all(Array.from({ length: limit }, worker))
}

/** Buffers `bytes`, and stops reading once there are more than `maxBytes`. The caller checks the length. */
export const readUpTo = async (
  bytes: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<Buffer> => {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of bytes) {
    chunks.push(chunk)
    size += chunk.length
    if (size > maxBytes) break
  }
  return Buffer.concat(chunks)
}

/** Returns a function that runs tasks one at a time, each after the previous one has settled. */
export const createSerialQueue = () => {
  let last: Promise<unknown> = Promise.resolve()
  return <T>(task: () => Promise<T>): Promise<T> => {
    const result = last.then(task)
    last = result.catch(() => {})
    return result
  }
}

/** Wakes a waiting loop. Any number of `now()` calls while the loop is busy end its next wait immediately. */
export const createWaker = () => {
  let resolve: (() => void) | undefined
  let pending = false
  return {
    now: (): void => {
      if (resolve) resolve()
      else pending = true
    },
    /** Resolves at the next `now()`, after `ms`, or on abort. `Infinity` starts no timer. */
    next: (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((done) => {
        const end = (): void => {
          clearTimeout(timer)
          signal.removeEventListener('abort', end)
          resolve = undefined
          pending = false
          done()
        }
        const timer = ms === Infinity ? undefined : setTimeout(end, ms)
        signal.addEventListener('abort', end, { once: true })
        resolve = end
        if (pending || signal.aborted) end()
      }),
  }
}

export type TimeoutSignal = {
  signal: AbortSignal
  /** Cancels the timeout. The signal still aborts with its parent. */
  clearTimer(): void
  /** Cancels the timeout and detaches from the parent. */
  end(): void
}

/**
 * A signal that aborts with `parent`, or with `timeoutReason()` after `ms`. Use it instead of
 * `AbortSignal.any` for calls that a node makes every second: in Node 20 each of those leaks 64 bytes
 * into the longer-lived signal.
 */
export const createTimeoutSignal = (
  parent: AbortSignal,
  ms: number,
  timeoutReason: () => unknown,
): TimeoutSignal => {
  const controller = new AbortController()
  const onAbort = (): void => controller.abort(parent.reason)
  const timer = setTimeout(() => controller.abort(timeoutReason()), ms)
  if (parent.aborted) onAbort()
  else parent.addEventListener('abort', onAbort, { once: true })
  return {
    signal: controller.signal,
    clearTimer: () => clearTimeout(timer),
    end: () => {
      clearTimeout(timer)
      parent.removeEventListener('abort', onAbort)
    },
  }
}
