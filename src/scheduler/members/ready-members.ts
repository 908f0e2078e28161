// Which members of a service count towards its `needs`.

import { neededMembers } from '../../spec/service/members.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { isDrained } from '../filters.ts'
import { currentFailure, currentReport, isStopped, type Slot } from '../slots.ts'
import type { ClusterState } from '../state.ts'
import { type ClusterView, isWorking } from '../view.ts'
import { findPrimary } from './primary.ts'

export type MemberView = Pick<ClusterView, 'state' | 'liveness'>

/** `db.2`. */
export const memberName = ({ serviceKey, number }: Slot): string =>
  `${serviceKey.split('/')[1]}.${number}`

/** It is ready in any version, is not about to stop, and its host works. */
export const isServing = ({ owner }: Slot, view: MemberView): boolean => {
  const { serves, status } = owner?.claim.report ?? {}
  const isRunning = status?.state === 'running' && !status.restarting
  return serves === 'ready' && isRunning && isWorking(view, owner?.host)
}

/** A drain stops a member. The only member of a service stays, like any replica with data. */
export const isDrainedOff = ({ owner, service: { spec } }: Slot, state: ClusterState): boolean =>
  spec.members !== undefined && spec.replicas > 1 && isDrained(state, owner?.host ?? '')

/**
 * Whether a member on a drained host is still running. Its report ends when the host decides to stop it,
 * so this also checks its network endpoint, which stays until the container has exited.
 */
export const isStoppingForDrain = (slot: Slot, state: ClusterState): boolean => {
  const { key, owner } = slot
  if (!owner || !isDrainedOff(slot, state)) return false
  const { endpoints = [] } = state.hosts.get(owner.host)?.network ?? {}
  return owner.claim.report?.serves !== undefined || endpoints.some(({ id }) => id === key)
}

/** It will not become ready before a host returns, or a user acts. */
export const isAbsent = (slot: Slot, view: MemberView): boolean => {
  const host = (slot.owner ?? slot.target)?.host
  if (host === undefined) return slot.blocked !== undefined
  return !isWorking(view, host) || isDrainedOff(slot, view.state) || slot.lacksVolume === true
}

/** How many others must be ready while one member restarts. A service without a spare one is still updated. */
export const neededOthers = (spec: ServiceSpec): number =>
  Math.min(neededMembers(spec), spec.replicas - 1)

/** Leaves out the absent members if the service works without them. One that has no host is not just away. */
export const withoutSparedMembers = (slots: readonly Slot[], view: MemberView): readonly Slot[] => {
  const spec = slots[0]?.service.spec
  if (!spec?.members) return slots
  const present = slots.filter((slot) => !(slot.owner && isAbsent(slot, view)))
  return present.length >= neededMembers(spec) ? present : slots
}

/**
 * Whether dependents can start. They wait for an update that is under way, which would cut their
 * connections. At the first start they also wait for members that join, whose copy a migration could spoil.
 */
export const hasEnoughMembers = (members: readonly Slot[], view: MemberView): boolean => {
  const { spec, rollbackTarget, converged } = members[0]?.service ?? {}
  if (!spec?.members) return false
  const serving = members.filter((slot) => isServing(slot, view))
  const isUpdating = rollbackTarget !== undefined && !isUpdateBlocked(members, view)
  const isReachable = !spec.primary || findPrimary(serving, view.liveness) !== undefined
  const isJoining = (slot: Slot): boolean =>
    !serving.includes(slot) && !isAbsent(slot, view) && !isStopped(slot) && !currentFailure(slot)
  if (!converged && !rollbackTarget && members.some(isJoining)) return false
  return !isUpdating && isReachable && serving.length >= neededMembers(spec)
}

/** An outdated member cannot be spared before an absent one returns. */
export const isUpdateBlocked = (members: readonly Slot[], view: MemberView): boolean => {
  const spec = members[0]?.service.spec
  if (!spec?.members || spec.members.allows_outage) return false
  const present = members.filter((slot) => !isAbsent(slot, view))
  const isOutdated = (slot: Slot): boolean => isServing(slot, view) && !currentReport(slot)
  return present.length <= neededOthers(spec) && present.some(isOutdated)
}

/** Why `member` cannot stop now. Undefined if at least `needed` others are ready. */
export const explainShortage = (
  member: Slot,
  members: readonly Slot[],
  needed: number,
  view: MemberView,
): string | undefined => {
  const others = members.filter(({ key }) => key !== member.key)
  const unready = others.filter((slot) => !isServing(slot, view)).map(memberName)
  if (others.length - unready.length >= needed) return undefined
  const cause =
    unready.length > 0
      ? `${unready.join(' and ')} ${unready.length > 1 ? 'are' : 'is'} not ready`
      : `it has only ${members.length}`
  return `${member.serviceKey} needs ${needed} ready ${needed > 1 ? 'members' : 'member'}, and ${cause}`
}

export const listMembers = ({ slots }: Pick<ClusterView, 'slots'>, serviceKey: string): Slot[] =>
  slots.filter((slot) => slot.serviceKey === serviceKey)
