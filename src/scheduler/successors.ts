// Anticipates the failover of a silent host's replicas. Each successor makes a tentative claim and
// creates the container, so that only the start is left when that host is down.
import { placeReplicas } from './choose-host.ts'
import { mayOverlap } from './health/stalled-replicas.ts'
import { isDown, type LivenessMap } from './liveness.ts'
import { isUpToDate, type Slot } from './slots.ts'
import type { ClusterState } from './state.ts'

/** The slots, each with the host that will take it over if its owner is one of the `silent` hosts. */
export const withSuccessors = (
  slots: readonly Slot[],
  silent: readonly string[],
  { state, liveness }: { state: ClusterState; liveness: LivenessMap },
): readonly Slot[] => {
  const doomed = silent.filter((id) => !isDown(liveness.get(id)))
  if (doomed.length === 0) return slots
  const expected = new Map([...liveness, ...doomed.map((id) => [id, 'down'] as const)])
  const afterwards = new Map(placeReplicas(state, expected).map((slot) => [slot.key, slot]))
  return slots.map((slot) => {
    const replaces = slot.owner?.host
    if (replaces === undefined || !doomed.includes(replaces) || !mayBePrepared(slot)) return slot
    const { owner, target } = afterwards.get(slot.key) ?? {}
    const next = target ?? (owner && { host: owner.host, reason: owner.claim.reason })
    return next && next.host !== replaces ? { ...slot, successor: { ...next, replaces } } : slot
  })
}

/** During an update it is not known yet in which version a replica fails over. */
const mayBePrepared = (slot: Slot): boolean =>
  mayOverlap(slot) &&
  isUpToDate(slot) &&
  !slot.service.rollbackTarget &&
  !slot.group &&
  slot.globalHost === undefined
