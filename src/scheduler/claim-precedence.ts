// Which of several claims on one replica is the strongest.
import type { LivenessMap } from './liveness.ts'
import type { Claim, ClaimPhase, ClusterState } from './state.ts'

/** Why a replica must move to another host. `reason` is worded to follow its host's name. */
export type Eviction = { code: 'drained' | 'unfit' | 'rejected' | 'rebalanced'; reason: string }

/** A host with its claim. */
export type Claimant = { host: string; claim: Claim; eviction?: Eviction | undefined }

/** Negative if `a` has the stronger claim, zero if the rule does not tell them apart. */
type PrecedenceRule = (
  a: Claimant,
  b: Claimant,
  context: { state: ClusterState; liveness: LivenessMap },
) => number

const isForgotten = ({ host, claim }: Claimant, { hostSpecs }: ClusterState): boolean =>
  claim.claimedAt <= (hostSpecs.get(host)?.forgottenUntil ?? 0)

const forgottenHostLoses: PrecedenceRule = (a, b, { state }) =>
  Number(isForgotten(a, state)) - Number(isForgotten(b, state))

const liveHostWins: PrecedenceRule = (a, b, { liveness }) =>
  Number(liveness.get(b.host) === 'up') - Number(liveness.get(a.host) === 'up')

const evictedHostLoses: PrecedenceRule = (a, b) =>
  Number(a.eviction !== undefined) - Number(b.eviction !== undefined)

/** The strongest phase has the lowest rank. */
export const PHASE_RANKS: Record<ClaimPhase, number> = {
  active: 0,
  pending: 1,
  suspended: 2,
  releasing: 3,
}

const strongerPhaseWins: PrecedenceRule = (a, b) =>
  PHASE_RANKS[a.claim.phase] - PHASE_RANKS[b.claim.phase]

/** Between two suspended claims the newer wins instead: it was the failover. */
const olderClaimWins: PrecedenceRule = (a, b) =>
  (a.claim.claimedAt - b.claim.claimedAt) * (a.claim.phase === 'suspended' ? -1 : 1)

const lowerHostIdWins: PrecedenceRule = (a, b) => (a.host < b.host ? -1 : 1)

const CLAIM_PRECEDENCE = [
  forgottenHostLoses,
  liveHostWins,
  evictedHostLoses,
  strongerPhaseWins,
  olderClaimWins,
  lowerHostIdWins,
]

export const compareClaimants: PrecedenceRule = (a, b, context) =>
  CLAIM_PRECEDENCE.reduce((order, rule) => order || rule(a, b, context), 0)

export const groupClaimsByReplica = ({ hosts }: ClusterState): Map<string, Claimant[]> => {
  const groups = new Map<string, Claimant[]>()
  for (const [host, { claims }] of hosts) {
    for (const [key, claim] of Object.entries(claims)) {
      groups.set(key, [...(groups.get(key) ?? []), { host, claim }])
    }
  }
  return groups
}
