// What users ask of the replicas on this host. A request waits here until a pass of the reconciler
// can apply it, so that it never races with a step.
import { deferred } from '../../../lib/async.ts'
import { SerfnodeError } from '../../../lib/errors.ts'

/**
 * - `stop`: the replica stays stopped once its container has exited. The caller sends the signal.
 * - `start`: ends its outcome.
 * - `remove`: removes the container of a replica that has an outcome.
 */
export type ReplicaAction = 'stop' | 'start' | 'remove'

export type ReplicaRequest = {
  action: ReplicaAction
  /** `shop/web/2`. */
  key: string
  /** For `start`: `depends_on` applies even if the replica has run before. */
  awaitsDependencies?: boolean | undefined
  /** For `remove`: the anonymous volumes too. */
  volumes?: boolean | undefined
}

export class ReplicaRequestError extends SerfnodeError<'conflict'> {}

type QueuedRequest = ReplicaRequest & { resolve(): void; reject(error: unknown): void }

/** Long enough for a new claim to settle, or for a step that stops a container. */
const QUEUE_TIMEOUT_MS = 60_000

export const createRequestQueue = (wake: () => void) => {
  const queued = new Set<QueuedRequest>()
  return {
    /** Settles as the taker of the request decides, or rejects if none takes it in time. */
    submit: (request: ReplicaRequest): Promise<void> => {
      const { promise, resolve, reject } = deferred()
      const entry = { ...request, resolve, reject }
      const timer = setTimeout(() => {
        const message = `${request.action} ${request.key}: it is not on this host, or is being replaced`
        if (queued.delete(entry)) reject(new ReplicaRequestError('conflict', message))
      }, QUEUE_TIMEOUT_MS).unref()
      queued.add(entry)
      wake()
      return promise.finally(() => clearTimeout(timer))
    },
    /** Removes and returns the requests for the replicas that can take one now, oldest first. */
    take: (isReceptive: (key: string) => boolean): QueuedRequest[] =>
      [...queued].filter((entry) => isReceptive(entry.key) && queued.delete(entry)),
  }
}
