import { HttpError } from './http-error.ts'

/**
 * The expensive operations: a query involves the whole cluster, a log reader holds an engine
 * connection, a forwarded request loads another node, and large payloads are held in memory.
 * Each has its own limit, so slow clients of one kind cannot block another kind.
 */
const LIMITS = {
  query: { max: 16, label: 'queries' },
  log: { max: 32, label: 'log readers' },
  peerLog: { max: 32, label: 'log readers from other nodes' },
  forward: { max: 64, label: 'requests to other nodes' },
  /** Leaves half of the peer channel's connections to the hosts. */
  listing: { max: 128, label: 'watches of other nodes' },
  largeRequest: { max: 4, label: 'large requests' },
  /** An event payload read by a child of this or another node. */
  payload: { max: 4, label: 'downloads of large payloads' },
  /** An event payload read by a node that needs it to deliver the event. */
  peerPayload: { max: 4, label: 'downloads of large payloads by other nodes' },
} as const

type LimitedOperation = keyof typeof LIMITS

export type ConcurrencyLimiter = {
  /**
   * Holds a slot until `signal` aborts, which a request's signal does when the request ends.
   * Throws HttpError `busy` if no slot is free.
   */
  acquire(operation: LimitedOperation, signal: AbortSignal): void
}

export const createConcurrencyLimiter = (): ConcurrencyLimiter => {
  const active = new Map<LimitedOperation, number>()
  const count = (operation: LimitedOperation): number => active.get(operation) ?? 0
  return {
    acquire(operation, signal) {
      const { max, label } = LIMITS[operation]
      if (count(operation) >= max) {
        throw new HttpError('busy', `${max} ${label} are in progress, which is the limit`, {
          facts: { headers: { 'retry-after': '1' } },
        })
      }
      if (signal.aborted) return
      active.set(operation, count(operation) + 1)
      const release = () => active.set(operation, count(operation) - 1)
      signal.addEventListener('abort', release, { once: true })
    },
  }
}
