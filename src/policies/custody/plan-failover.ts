// When a copy on this host takes over by itself. Pure.

import type { Advice } from '../../lib/steps.ts'
import { findActivity } from '../../scheduler/custody/activity.ts'
import { findMainService, findStandbyPolicy, listUsers } from '../../scheduler/custody/data-unit.ts'
import { listCommitments } from '../../scheduler/custody/protection.ts'
import type { HostCustody } from '../../scheduler/custody/records.ts'
import { type HostedSeries, listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { toPromoteStep } from '../../scheduler/custody/volume-steps.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isOldHost } from '../../spec/versions/version-floor.ts'
import { withoutHost } from './check-takeover.ts'

/** What this host has seen of another that is away. */
export type Absence = {
  /** When it was first missed, in Unix ms. */
  lostAt: number
  /** Since when a majority has been without it, on the monotonic clock. */
  outvotedSince?: number
  /** The same moment in Unix ms, so that the time which is published does not drift. */
  outvotedAt?: number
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
        const { lostAt = clock, outvotedSince = now, outvotedAt = clock } = previous.get(id) ?? {}
        const isOutvoted = state === 'down' || state === 'fenced'
        return [id, { lostAt, ...(isOutvoted && { outvotedSince, outvotedAt }) }]
      }),
  )

/** How long after its source was outvoted the copy is promoted. A majority without one host means three hosts or more. */
const findFailoverDelay = (
  view: ClusterView,
  series: HostedSeries,
  absence: Absence | undefined,
): number | undefined => {
  const { from, to, copy, volumes, isEnded } = series
  if (to !== view.self || !copy || isEnded || absence?.outvotedSince === undefined) return undefined
  const failover = findStandbyPolicy(view.state, volumes)?.failover
  if (!failover || findFailoverObstacle(view, series, absence.lostAt)) return undefined
  // The lost host ends the service by the delay that it knows, and may have missed a shorter one.
  const known = listCommitments(view.state, from, volumes).map(({ standby }) => standby.failover)
  return Math.max(failover.after, ...known.map((each) => each?.after ?? 0))
}

/** The promotions that this host is going to make. `dueAt` is on the monotonic clock, and `at` in Unix ms. */
export const planFailovers = (
  view: ClusterView,
  absences: ReadonlyMap<string, Absence>,
  obstacles: HostCustody['obstacles'],
) =>
  listCurrentSeries(view.state).flatMap((series) => {
    const absence = absences.get(series.from)
    const delayMs = findFailoverDelay(view, series, absence)
    if (delayMs === undefined || obstacles?.[series.id]) return []
    const { outvotedSince = 0, outvotedAt = 0 } = absence ?? {}
    return { series, dueAt: outvotedSince + delayMs, at: outvotedAt + delayMs }
  })

/** Why the copy would not take over by itself, if its source was lost at `lostAt`, in Unix ms. */
export const findFailoverObstacle = (
  view: ClusterView,
  series: HostedSeries,
  lostAt: number,
): Advice | undefined => {
  const { state, liveness } = view
  const { from, copy, volumes } = series
  const failover = findStandbyPolicy(state, volumes)?.failover
  if (!failover || !copy) return undefined
  const name = hostName(state, from)
  const service = findMainService(state, listUsers(state, volumes))
  const byHand = toPromoteStep(`if ${name} will not come back, start on the copy`, service)
  if (liveness.get(from) === 'unattended')
    return { text: `the service still runs on ${name}, whose node is stopped; start that node` }
  if (isOldHost(state.hosts.get(from)))
    return { text: `the service may still run on ${name}, which is not upgraded`, steps: [byHand] }
  if (quorumMargin(withoutHost(view, from).liveness) <= 0)
    return {
      text: `failover needs more than half of the hosts, and too few are up without ${name}`,
      steps: [{ ...byHand, text: `start or add a host, or ${byHand.text}` }],
    }
  // While that host is up, these are what a user has asked for, or pass by themselves.
  const exemption = findExemption(view, series)
  if (exemption)
    return isDown(liveness.get(from)) ? { text: exemption, steps: [byHand] } : undefined
  return lostAt - copy.takenAt > failover.max_loss
    ? { text: 'it is older than max_loss allows for a failover', steps: [byHand] }
    : undefined
}

/** The services must have run when their host was lost, and it must have agreed to stop them in a minority. */
const findExemption = (view: ClusterView, { from, copy, volumes, isEnded }: HostedSeries) => {
  if (isEnded) return 'the volume was lost or restored after this copy'
  const { isStopped, lastStopAt } = findActivity(view, from, volumes)
  if (isStopped || lastStopAt > (copy?.takenAt ?? 0))
    return 'a service that was stopped does not fail over'
  const hasAgreed = listCommitments(view.state, from, volumes).some(
    ({ standby, relaxing }) => standby.failover && !relaxing,
  )
  return hasAgreed ? undefined : `${hostName(view.state, from)} had not heard of failover yet`
}
