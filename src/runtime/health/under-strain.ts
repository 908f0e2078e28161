// On a strained host a good release starts slowly, and its health checks time out. So an unhealthy
// replica gets more time before it fails its update. It gets no connections meanwhile. Pure.
import type { ObservedReplica, ObservedReplicas } from '../replicas/observed-replicas.ts'

/** Times the time that it took to become unhealthy, which is what its check allows on an idle host. */
const GRACE_FACTOR = 4
const MIN_GRACE_MS = 20_000
/** A check that has not ended says less about the program than one that has failed. */
const MIN_GRACE_AFTER_TIMEOUT_MS = 120_000
const MAX_GRACE_MS = 300_000
/** Each restart by `restart_unhealthy` resets the grace period, so the container's age limits it too. */
const MAX_AGE_MS = 600_000

/** The engine's words in place of the check's output. */
const CHECK_TIMED_OUT = /exceeded timeout/

/** Both in Unix ms. Statuses have the agent's monotonic time, and containers the system time. */
export type Clocks = { now: number; systemNow: number }

export const underStrain = (observed: ObservedReplicas, clocks: Clocks): ObservedReplicas => ({
  ...observed,
  replicas: new Map(
    [...observed.replicas].map(([id, replica]) => {
      const { failure: _, ...excused } = replica
      return [id, isExcused(replica, clocks) ? excused : replica]
    }),
  ),
})

const isExcused = (
  { failsHealthCheck, status, container }: ObservedReplica,
  { now, systemNow }: Clocks,
): boolean => {
  if (!failsHealthCheck || !status.health) return false
  if (systemNow - Date.parse(container?.Created ?? '') > MAX_AGE_MS) return false
  const { since, output = '' } = status.health
  const unhealthyAt = Date.parse(since)
  const minMs = CHECK_TIMED_OUT.test(output) ? MIN_GRACE_AFTER_TIMEOUT_MS : MIN_GRACE_MS
  const graceMs = Math.max(minMs, GRACE_FACTOR * (unhealthyAt - Date.parse(status.since)))
  return now < unhealthyAt + Math.min(MAX_GRACE_MS, graceMs)
}
