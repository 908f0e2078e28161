// When a copy on this host takes over by itself. Pure.

import { findActivity } from '../../scheduler/custody/activity.ts'
import { findStandbyPolicy, hostSupports } from '../../scheduler/custody/data-unit.ts'
import { listCommitments } from '../../scheduler/custody/protection.ts'
import type { HostedSeries } from '../../scheduler/custody/standby-series.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { RECOVERY_CAPABILITY } from '../../spec/service/capabilities.ts'

/** What this host has seen of another that is away. */
export type Absence = {
  /** When it was first missed, in Unix ms. */
  lostAt: number
  /** Since when a majority has been without it, on the monotonic clock. */
  outvotedSince: number | undefined
}

/** A host may go on serving without its node, or while this one is cut off, so neither counts as its loss. */
export const trackAbsences = (
  previous: ReadonlyMap<string, Absence>,
  { liveness }: ClusterView,
  { now, clock }: { now: number; clock: number },
): Map<string, Absence> =>
  new Map(
    [...(quorumMargin(liveness) > 0 ? liveness : [])]
      .filter(([, state]) => state !== 'up' && state !== 'unattended')
      .map(([id, state]) => {
        const { lostAt = clock, outvotedSince = now } = previous.get(id) ?? {}
        const isOutvoted = state === 'down' || state === 'fenced'
        return [id, { lostAt, outvotedSince: isOutvoted ? outvotedSince : undefined }]
      }),
  )

/** When the copy is to be promoted, on the monotonic clock. A majority without one host means three hosts or more. */
export const findFailoverTime = (
  view: ClusterView,
  series: HostedSeries,
  absence: Absence | undefined,
): number | undefined => {
  const [{ self, state }, { to, copy, volumes, isEnded }] = [view, series]
  if (to !== self || !copy || isEnded || absence?.outvotedSince === undefined) return undefined
  if (!expectsFailover(view, series)) return undefined
  const failover = findStandbyPolicy(state, volumes)?.failover
  return failover && absence.lostAt - copy.takenAt <= failover.max_loss
    ? absence.outvotedSince + failover.after
    : undefined
}

/** The services ran when their host was lost, and it had agreed to stop them in a minority. */
const expectsFailover = (view: ClusterView, { from, copy, volumes }: HostedSeries): boolean => {
  const { isStopped, lastStopAt } = findActivity(view, from, volumes)
  const hasAgreed =
    !hostSupports(view.state, from, RECOVERY_CAPABILITY) ||
    listCommitments(view.state, from, volumes).some(
      ({ standby, relaxing }) => standby.failover && !relaxing,
    )
  return hasAgreed && !isStopped && lastStopAt <= (copy?.takenAt ?? 0)
}
