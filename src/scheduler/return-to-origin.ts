// A replica that runs on a copy of project files goes back to the host that has the real ones.
// Otherwise one reboot would silently end the effect of edits there.
import type { Eviction } from './claim-precedence.ts'
import { applyChoice } from './groups/place-group.ts'
import { isRejected } from './health/rejections.ts'
import type { LivenessMap } from './liveness.ts'
import { listOriginHosts } from './mounted-paths.ts'
import { isMovable } from './rebalance.ts'
import type { HostLoads } from './scoring.ts'
import { isOwnerUp, type Slot } from './slots.ts'

export const AT_ORIGIN = 'the files that it mounts are there'

const ON_COPY: Eviction = { code: 'rebalanced', reason: 'had only a copy of its files' }

/** `accepts`: whether that host could take the replica now. */
export const returnToOrigin = (
  slot: Slot,
  { liveness, loads }: { liveness: LivenessMap; loads: HostLoads },
  accepts: (hostId: string) => boolean,
): void => {
  const { owner, service, claimants } = slot
  const origins = listOriginHosts(service.spec)
  if (!owner || origins.length === 0 || origins.includes(owner.host)) return
  if (!isOwnerUp(slot, liveness) || !isMovable(slot, owner)) return
  // A claim from before the failover would resume without waiting for the replica to stop here.
  const hasOldClaim = (hostId: string): boolean =>
    claimants.some(
      (other) =>
        other.host === hostId &&
        (isRejected(other) || ['suspended', 'releasing'].includes(other.claim.phase)),
    )
  const host = origins.find((id) => !hasOldClaim(id) && accepts(id))
  if (host === undefined) return
  loads.remove(owner.host, slot)
  loads.add(host, slot)
  applyChoice(slot, { target: { host, reason: AT_ORIGIN } }, ON_COPY)
}
