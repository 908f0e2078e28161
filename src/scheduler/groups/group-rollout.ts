// The members of a namespace group that one update replaces succeed or fail together: those with a
// new version, and those that join them and so get new containers too.

import { splitServiceKey } from '../../lib/replica-key.ts'
import type { ReplicaFailure } from '../../runtime/replicas/replica-report.ts'
import { createDependencyChecker } from '../dependencies.ts'
import { currentReport, isAtRest, isUpToDate, type Slot, type SlotsByService } from '../slots.ts'
import type { ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import type { GroupMember, NamespaceGroup } from './namespace-groups.ts'

export type GroupProgress = { failure?: ReplicaFailure; isPending?: boolean }

type ProgressContext = {
  view: ClusterView
  slotsByService: SlotsByService
  findFailure(member: GroupMember, slots: readonly Slot[]): ReplicaFailure | undefined
}

/** How the update of a service is going for the rest of its group. */
export const findGroupProgress = (
  serviceKey: string,
  { spec, rollbackTarget }: ServiceRecord,
  { view, slotsByService, findFailure }: ProgressContext,
): GroupProgress => {
  const group = slotsByService.get(serviceKey)?.[0]?.group
  if (!group || !rollbackTarget) return {}
  const dependencies = createDependencyChecker(view)
  const canProgress = (slot: Slot): boolean =>
    slot.blocked === undefined &&
    currentReport(slot)?.status.state !== 'paused' &&
    !dependencies.unmet(slot).some(({ obstacle }) => obstacle)
  const hasNewContainer = (member: GroupMember): boolean =>
    slotsByService.get(member.serviceKey)?.slice(0, 1).every(currentReport) ?? false

  let isPending = false
  for (const member of group) {
    const updatedOwners = findAllOwners(member, group).filter(isUpdated)
    if (member.serviceKey === serviceKey || !(isUpdated(member) || updatedOwners.length > 0))
      continue
    const slots = (slotsByService.get(member.serviceKey) ?? []).filter(
      (slot) => !slot.run && (isUpdated(member) || !isResting(slot)),
    )
    // Until its owners are replaced, a joiner's report describes its run in the old namespaces.
    const failure = updatedOwners.every(hasNewContainer) ? findFailure(member, slots) : undefined
    if (failure) {
      const reason = `${splitServiceKey(member.serviceKey)[1]}, which shares namespaces with it, failed: ${failure.reason}`
      return { failure: { ...failure, version: spec.version, reason, code: 'other' } }
    }
    isPending ||= slots.some((slot) => !isUpToDate(slot) && !isResting(slot) && canProgress(slot))
  }
  return { isPending }
}

const isUpdated = ({ service }: GroupMember): boolean => service.rollbackTarget !== undefined

const isResting = ({ owner, service }: Slot): boolean =>
  owner !== undefined && isAtRest(owner.claim, service)

/** The members whose namespaces it joins, directly or through others. */
const findAllOwners = ({ owners }: GroupMember, group: NamespaceGroup): GroupMember[] => {
  const keys = new Set(owners)
  for (const key of keys) {
    for (const next of group.find(({ serviceKey }) => serviceKey === key)?.owners ?? [])
      keys.add(next)
  }
  return group.filter(({ serviceKey }) => keys.has(serviceKey))
}
