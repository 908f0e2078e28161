// What the views add for a service with `members` or `primary`.

import type { Advice } from '../lib/steps.ts'
import { findPrimary } from '../scheduler/members/primary.ts'
import {
  isAbsent,
  isServing,
  isStoppingForDrain,
  isUpdateBlocked,
  listMembers,
  memberName,
  neededOthers,
} from '../scheduler/members/ready-members.ts'
import { currentReport, isOwnerUp, type Slot } from '../scheduler/slots.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { neededMembers } from '../spec/service/members.ts'
import { copiedVolume } from '../spec/service/replicated-volumes.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'

const findLivePrimary = (slots: readonly Slot[], { liveness }: ClusterView): Slot | undefined => {
  const primary = findPrimary(slots, liveness)
  return primary && isOwnerUp(primary, liveness) ? primary : undefined
}

export const toMemberFields = (slot: Slot, view: ClusterView) => {
  const { members, primary } = slot.service.spec
  const copy_of = copiedVolume(slot.service.spec)
  return {
    ...(copy_of && { copy_of }),
    ...(members && { members_needed: neededMembers(slot.service.spec) }),
    ...(isStoppingForDrain(slot, view.state) && { moving: true }),
    ...(primary && { primary: findLivePrimary(listMembers(view, slot.serviceKey), view) === slot }),
  }
}

export const toServiceMemberFields = (
  spec: ServiceSpec,
  slots: readonly Slot[],
  view: ClusterView,
) => {
  const primary = findLivePrimary(slots, view)
  const warning = primary?.owner?.claim.report?.warning
  const copies_of = copiedVolume(spec)
  return {
    ...(copies_of && { copies_of }),
    ...(spec.members && { members_needed: neededMembers(spec) }),
    ...(spec.primary && { has_primary: primary !== undefined }),
    ...(warning && { warning }),
  }
}

/** What keeps an outdated member from being replaced. Each entry follows "waits for". */
export const listAwaitedMembers = (slot: Slot, view: ClusterView): string[] => {
  const { spec } = slot.service
  if (!spec.members || spec.members.allows_outage || currentReport(slot)) return []
  if (!isServing(slot, view)) return []
  const others = listMembers(view, slot.serviceKey).filter((other) => other !== slot)
  const unready = others.filter((other) => !isServing(other, view))
  const isShort = others.length - unready.length < neededOthers(spec)
  return isShort ? unready.map((other) => `${memberName(other)} to be ready`) : []
}

export const explainBlockedUpdate = (
  members: readonly Slot[],
  view: ClusterView,
): Advice | undefined => {
  const spec = members[0]?.service.spec
  if (!spec || !isUpdateBlocked(members, view)) return undefined
  const absent = members.filter((slot) => isAbsent(slot, view)).map(memberName)
  return {
    text: `its update waits for ${absent.join(' and ')}, because the service needs ${neededMembers(spec)} of its ${spec.replicas} members; it then goes on by itself`,
    steps: [
      { text: 'see why that member is away', command: 'serfnode ps' },
      {
        text: 'or update now',
        command: 'serfnode up --allow-outage',
        warning: 'takes the service offline for a while',
      },
    ],
  }
}
