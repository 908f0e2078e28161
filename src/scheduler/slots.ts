import { checkConstraints } from './filters.ts'
import { isDown, type LivenessMap, quorumMargin } from './liveness.ts'
import {
  type Claim,
  type ClusterState,
  hostName,
  type ServiceRecord,
  serviceRevision,
} from './state.ts'

/** A claim with its host. `leaves`: why it is to give way to another host. */
export type Claimant = { host: string; claim: Claim; leaves?: string | undefined }

/** A replica that is wanted, and who has it. */
export type Slot = {
  /** `shop/web/2`; the same for all replicas of a global service. */
  key: string
  /** `shop/web`. */
  name: string
  number: number
  service: ServiceRecord
  /** Of a global service: the host that this replica is for. */
  only?: string
  /** All claims, also those of hosts that are gone. */
  holders: readonly Claimant[]
  /** The one that counts. Its host may be gone, if nobody can take over. */
  owner?: Claimant | undefined
  /** The host that is to claim it. */
  next?: { host: string; why: string }
  /** Why it runs nowhere, or cannot leave its host. */
  stuck?: string
}

/** A job that has ended, or what somebody has stopped: no other host starts it. */
export const isAtRest = ({ copy }: Claim, { spec }: ServiceRecord): boolean =>
  copy?.version === spec.version && ['done', 'stopped', 'failed'].includes(copy.status.state)

const PHASES = { held: 0, new: 1, asleep: 2, going: 3 }

/** The claims of all hosts, by replica. */
export const groupClaimsByReplica = ({ hosts }: ClusterState): Map<string, Claimant[]> => {
  const found = new Map<string, Claimant[]>()
  for (const [host, { claims }] of hosts) {
    for (const [key, claim] of Object.entries(claims)) {
      found.set(key, [...(found.get(key) ?? []), { host, claim }])
    }
  }
  return found
}

/** All replicas that are wanted, each with the claim that counts. */
export const buildSlots = (work: ClusterState, presence: LivenessMap): Slot[] => {
  const claimed = groupClaimsByReplica(work)
  const hasMajority = quorumMargin(presence) > 0
  const isHere = ({ host }: Claimant): boolean => presence.get(host) === 'here'
  const isForgotten = ({ host, claim }: Claimant): boolean =>
    claim.born <= (work.orders.get(host)?.forgotten ?? 0)
  const better = (a: Claimant, b: Claimant): number =>
    Number(isForgotten(a)) - Number(isForgotten(b)) ||
    Number(isHere(b)) - Number(isHere(a)) ||
    Number(a.leaves !== undefined) - Number(b.leaves !== undefined) ||
    PHASES[a.claim.phase] - PHASES[b.claim.phase] ||
    // Of two that were off, the later one had taken over.
    (a.claim.born - b.claim.born) * (a.claim.phase === 'asleep' ? -1 : 1) ||
    (a.host < b.host ? -1 : 1)

  const slotOf = (name: string, service: ServiceRecord, number: number, only?: string): Slot => {
    const key = `${name}/${number}`
    const { has_data, is_once } = service.spec.placement
    const whyLeave = ({ host, claim }: Claimant): string | undefined => {
      if (has_data || isAtRest(claim, service)) return undefined
      const isMoved = work.moves.get(key)?.born === claim.born
      return (
        checkConstraints(service, host, work) ?? (isMoved ? 'had more than its share' : undefined)
      )
    }
    const holders = (claimed.get(key) ?? [])
      .filter(({ host }) => only === undefined || host === only)
      .map((one): Claimant => ({ host: one.host, claim: one.claim, leaves: whyLeave(one) }))
      .sort(better)
    const slot: Slot = { key, name, number, service, holders, ...(only && { only }) }
    const held = holders.filter(({ claim }) => claim.phase !== 'going')
    slot.owner = held.find(({ host }) => !isDown(presence.get(host)))
    if (slot.owner) return slot
    const owner = held.toSorted((a, b) => b.claim.born - a.claim.born)[0]
    if (!owner) return slot
    if (owner.claim.wish === serviceRevision(service) && isAtRest(owner.claim, service))
      return { ...slot, owner }
    const stuck = `waits for ${hostName(work, owner.host)}, which has its data`
    if (has_data) return { ...slot, owner, stuck }
    const mayRun = held.some(({ host }) => presence.get(host) !== 'fenced')
    return is_once && hasMajority && mayRun ? { ...slot, owner } : slot
  }

  return [...work.services].flatMap(([name, service]) => {
    const { replicas, placement } = service.spec
    if (service.isGoing) return []
    if (!placement.is_global) {
      return Array.from({ length: replicas }, (_, at) => slotOf(name, service, at + 1))
    }
    return [...presence]
      .filter(([id, state]) => !isDown(state) && checkConstraints(service, id, work) === undefined)
      .map(([id]) => slotOf(name, service, 1, id))
  })
}

export const groupByService = (slots: readonly Slot[]): Map<string, Slot[]> => {
  const found = new Map<string, Slot[]>()
  for (const slot of slots) {
    const same = found.get(slot.name)
    if (same) same.push(slot)
    else found.set(slot.name, [slot])
  }
  return found
}

/** It runs the version that is wanted, and is ready. */
export const isUpToDate = ({ owner, service }: Slot): boolean =>
  owner?.claim.copy?.version === service.spec.version && owner.claim.copy.isReady
