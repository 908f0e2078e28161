// Decides by when a host in a minority must have ended the replicas that the majority takes over.
import { replicaService } from '../lib/replica-key.ts'
import { isJob } from '../spec/service/service-spec.ts'
import { findFailoverRisk } from './custody/holds.ts'
import { FENCE_AFTER_MS } from './fencing.ts'
import { isBoundByQuorum, isHeldByData } from './groups/namespace-groups.ts'
import { isOutvoted } from './liveness.ts'
import type { ClusterView } from './view.ts'

/** A minority may notice the partition 10 s later than the majority, and a kill may take 5 s. */
export const KILL_MARGIN_MS = 15_000

/** Returns a function that gives the deadlines of these replicas by key, on the monotonic clock. */
export const createKillDeadlineTracker = () => {
  let startedAt: number | undefined
  let cutOffAt: number | undefined

  return (view: ClusterView, keys: Iterable<string>, now: number): Map<string, number> => {
    startedAt ??= now
    // A partition that a new agent finds may be of any age.
    const noticedAt = now - startedAt < FENCE_AFTER_MS ? Number.NEGATIVE_INFINITY : now
    cutOffAt = isOutvoted(view.state, view.liveness) ? (cutOffAt ?? noticedAt) : undefined
    const deadlines = new Map<string, number>()
    if (cutOffAt === undefined) return deadlines
    for (const key of keys) {
      const delayMs = findTakeoverDelay(key, view)
      if (delayMs !== undefined) deadlines.set(key, cutOffAt + delayMs - KILL_MARGIN_MS)
    }
    return deadlines
  }
}

/** How long the majority waits for this replica, which has no slot if it is being removed. */
const findTakeoverDelay = (
  key: string,
  { self, state, slots }: ClusterView,
): number | undefined => {
  const service = state.services.get(replicaService(key))
  if (!service || service.spec.placement.is_global) return undefined
  const replica = slots.find((slot) => slot.key === key) ?? { key, service }
  if (isHeldByData(replica)) return findFailoverRisk(replica, self, state)?.afterMs
  // No other host starts a job without a schedule while its outcome is unknown.
  const isAwaited = isJob(service.spec) && !service.spec.schedule
  return isBoundByQuorum(replica) && !isAwaited ? FENCE_AFTER_MS : undefined
}
