// Which replica the name of a service with `x-serfnode.primary` leads to.

import { isDown, type LivenessMap } from '../liveness.ts'
import type { Slot } from '../slots.ts'
import type { Claims } from '../state.ts'
import type { ClusterView } from '../view.ts'

/** Of the replicas that pass the check, the latest. One on a lost host comes last: only its node may be away. */
export const findPrimary = (slots: readonly Slot[], liveness: LivenessMap): Slot | undefined => {
  const isLost = ({ owner }: Slot): number => Number(isDown(liveness.get(owner?.host ?? '')))
  return slots
    .filter((slot) => slot.service.spec.primary && passesSince(slot) > 0)
    .sort((a, b) => isLost(a) - isLost(b) || passesSince(b) - passesSince(a))[0]
}

const passesSince = ({ owner }: Slot): number =>
  (owner?.claim.report?.isPrimary && owner.claim.primarySince) || 0

/** Dates this host's replicas that have begun to pass, later than all others whatever the clocks say. */
export const withPrimaryTimes = (claims: Claims, { slots }: ClusterView, clock: number): Claims => {
  const next = { ...claims }
  for (const { key, serviceKey, service } of slots) {
    const claim = service.spec.primary && claims[key]
    if (!claim) continue
    const times = slots.flatMap((each) => (each.serviceKey === serviceKey ? passesSince(each) : []))
    const { primarySince = Math.max(clock, ...times.map((time) => time + 1)), ...rest } = claim
    next[key] = claim.report?.isPrimary ? { ...rest, primarySince } : rest
  }
  return next
}
