// When a ready member may stop for an update, a drain, a move or a user's request. What a host knows of
// the others may be seconds old, so it does not count them, but asks: it puts a request into its claim,
// and stops the member once enough ready members have answered, in their claims, that they stay.
// Requests are served in the order of their times, so a member never stops after it has agreed to stay.

import { usesVolume } from '../custody/handovers.ts'
import { createDependencyChecker } from '../dependencies.ts'
import { isStopped, isUpToDate, type Slot } from '../slots.ts'
import type { Claim, Claims } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { findPrimary } from './primary.ts'
import { isAbsent, isDrainedOff, isServing, listMembers, neededOthers } from './ready-members.ts'

/**
 * After a node's restart, its first reports call a member unready that has been ready all along. And a
 * primary gets all connections, even while it is too busy for its health check.
 */
export const seemsReady = ({ owner }: Slot): boolean => {
  const { serves, wasReady, isPrimary, status } = owner?.claim.report ?? {}
  if (!serves || status?.state !== 'running') return false
  return (
    serves === 'ready' ||
    wasReady === true ||
    isPrimary === true ||
    status.health?.status === 'healthy'
  )
}

/** Whether the member can stop now and leave its service working. An unready one always can. */
export const mayStop = (slot: Slot, view: ClusterView): boolean => {
  if (!seemsReady(slot)) return true
  const id = requestId(slot)
  if (id === undefined) return false
  const others = listServingOthers(slot, view)
  const staying = others.filter(({ owner }) => owner?.claim.staysFor?.includes(id))
  const isFirst = !others.some((other) => hasAskedEarlier(other, slot))
  return isFirst && staying.length >= neededOthers(slot.service.spec)
}

/** The member that an update replaces or waits for now: unready ones go first, and the primary last. */
export const findUpdateTurn = (members: readonly Slot[], view: ClusterView): Slot | undefined => {
  const primary = findPrimary(members, view.liveness)
  const rank = (slot: Slot): number => (seemsReady(slot) ? 1 + Number(slot === primary) : 0)
  return members
    .filter((slot) => !isUpToDate(slot) && !isStopped(slot) && !isAbsent(slot, view))
    .sort((a, b) => rank(a) - rank(b))[0]
}

/** `manualStops` has the keys of the members that a user wants to stop or restart. `clock` is in Unix ms. */
export const withStopRequests = (
  claims: Claims,
  view: ClusterView,
  manualStops: ReadonlySet<string> | undefined,
  clock: number,
): Claims => {
  const next = { ...claims }
  for (const slot of view.slots) {
    const claim = slot.service.spec.members && claims[slot.key]
    if (!claim) continue
    const { stopRequest: _, staysFor: __, ...rest } = claim
    const isOwn = slot.owner?.host === view.self && seemsReady(slot)
    const asks = isOwn && (manualStops?.has(slot.key) || isDueToStop(slot, view))
    next[slot.key] = isOwn ? { ...rest, ...negotiate(slot, asks, view, clock) } : rest
  }
  return next
}

const negotiate = (
  slot: Slot,
  asks: boolean,
  view: ClusterView,
  clock: number,
): Pick<Claim, 'stopRequest' | 'staysFor'> => {
  const others = listMembers(view, slot.serviceKey).filter((other) => other !== slot)
  // Later than every request for which this member may have agreed to stay, whatever the clocks say.
  const later = Math.max(clock, ...others.map((other) => (requestTime(other) ?? 0) + 1))
  const staysFor = others.flatMap((other) => requestId(other) ?? [])
  return {
    ...(asks && { stopRequest: requestTime(slot) ?? later }),
    ...(staysFor.length > 0 && { staysFor }),
  }
}

const isDueToStop = (slot: Slot, view: ClusterView): boolean => {
  const { self, state } = view
  const isMoving = state.custody.hosts
    .get(self)
    ?.moves.some(
      ({ phase, volumes }) => phase === 'stopping' && volumes.some((it) => usesVolume(slot, it)),
    )
  return isDrainedOff(slot, state) || isMoving === true || isDueForUpdate(slot, view)
}

export const isDueForUpdate = (slot: Slot, view: ClusterView): boolean =>
  slot.owner?.claim.report?.version !== slot.service.spec.version &&
  findUpdateTurn(listMembers(view, slot.serviceKey), view) === slot &&
  createDependencyChecker(view).unmet(slot).length === 0

const listServingOthers = (slot: Slot, view: ClusterView): Slot[] =>
  listMembers(view, slot.serviceKey).filter((other) => other !== slot && isServing(other, view))

const requestTime = ({ owner }: Slot): number | undefined => owner?.claim.stopRequest

const requestId = (slot: Slot): string | undefined =>
  requestTime(slot) === undefined ? undefined : `${slot.number}@${requestTime(slot)}`

const hasAskedEarlier = (a: Slot, b: Slot): boolean => {
  const [first, second] = [requestTime(a), requestTime(b)]
  return first !== undefined && second !== undefined && (first - second || a.number - b.number) < 0
}
