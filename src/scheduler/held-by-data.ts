// A replica with data stays on its host even when that host no longer fits it. Users are told.

import { checkGroupConstraints, isHeldByData } from './groups/namespace-groups.ts'
import { isDrainedOff, isStoppingForDrain } from './members/ready-members.ts'
import type { Slot } from './slots.ts'
import { type ClusterState, hostName } from './state.ts'

/** Undefined if the replica's host fits it, or if the replica can move. */
export const explainHeldByData = (slot: Slot, state: ClusterState): string | undefined => {
  const { owner, service, run } = slot
  if (!owner || run || !isHeldByData(slot)) return undefined
  const unfit = checkGroupConstraints(slot, owner.host, state)
  if (unfit === undefined) return undefined
  if (isDrainedOff(slot, state)) {
    const host = hostName(state, owner.host)
    return isStoppingForDrain(slot, state)
      ? `stops as soon as the other members can spare it, because ${host} is drained`
      : `is stopped while ${host} is drained`
  }
  const data = service.spec.placement.has_data
    ? 'its data'
    : 'the data of a service that it shares namespaces with'
  return `stays with ${data}, though ${hostName(state, owner.host)} ${unfit}`
}

/** What the Compose file asks for and does not get. A drain is no part of the file, and would hide that. */
export const listUnmetPlacements = (slots: readonly Slot[], state: ClusterState): string[] => {
  const hostSpecs = [...state.hostSpecs].map(
    ([id, spec]) => [id, { ...spec, isDrained: false }] as const,
  )
  const undrained = { ...state, hostSpecs: new Map(hostSpecs) }
  return [...new Set(slots.flatMap((slot) => explainHeldByData(slot, undrained) ?? []))]
}
