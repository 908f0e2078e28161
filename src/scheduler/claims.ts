// The state machine of this host's claims. A host changes only its own claims, and `nextClaim`
// lists the transitions in the order in which they apply. docs/internals/scheduler.md has a diagram.

import { projectOfKey, replicaService } from '../lib/replica-key.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { isFinalState } from '../spec/task/status.ts'
import { isBoundByQuorum, isHeldByData } from './groups/namespace-groups.ts'
import { findAbandonedReplicas } from './health/abandon-replicas.ts'
import { mayOverlap, mayStillRun } from './health/stalled-replicas.ts'
import { isOutvoted, type LivenessMap, quorumMargin } from './liveness.ts'
import { type Claimant, isAtRest, type Slot } from './slots.ts'
import { type Claim, type Claims, type ClusterState, serviceRevision } from './state.ts'
import { type ClusterView, isSyncing } from './view.ts'
import type { LocalVolumes } from './volumes/volume-records.ts'

/** Times are in Unix ms. `startedAt` is 0 if it has never started. */
export type LocalContainer = {
  /** The version of its service, or the id of its job's run. */
  version: string
  createdAt: number
  startedAt: number
  isRunning: boolean
  exitCode: number
}

/** What exists on this host's engine, by replica key. */
export type LocalReplicas = {
  containers: ReadonlyMap<string, LocalContainer>
  volumes: LocalVolumes
  /** Absent until the reconciler has observed the containers. */
  reports?: ReadonlyMap<string, ReplicaReport> | undefined
  /** The members that a user wants to stop or restart. */
  manualStops?: ReadonlySet<string> | undefined
}

type ClaimEnvironment = {
  /** Unix ms. */
  clock: number
  /** Whether competing claims have had time to arrive. The first call for a key starts its timer. */
  hasSettled(key: string): boolean
  /** This host gives up a replica that was also running on the host `otherHostId`. */
  onDuplicate(slot: Slot, otherHostId: string): void
}

type ClaimContext = ClaimEnvironment & {
  self: string
  state: ClusterState
  liveness: LivenessMap
  isSyncing: boolean
  quorumMargin: number
  isOutvoted: boolean
}

/** This host's claims after one transition each. An unchanged claim keeps its identity. */
export const advanceClaims = (view: ClusterView, environment: ClaimEnvironment): Claims => {
  const { self, state, liveness, slots } = view
  const context: ClaimContext = {
    ...environment,
    self,
    state,
    liveness,
    isSyncing: isSyncing(view),
    quorumMargin: quorumMargin(liveness),
    isOutvoted: isOutvoted(state, liveness),
  }
  // Every claim that no slot renews is released, including those on replicas that were removed.
  const claims: Record<string, Claim> = {}
  for (const [key, claim] of Object.entries(state.hosts.get(self)?.claims ?? {})) {
    claims[key] = releaseClaim(claim)
  }
  const abandoned = findAbandonedReplicas(view)
  for (const slot of slots) {
    const claim = abandoned.has(slot.key) ? undefined : nextClaim(slot, context)
    if (claim) claims[slot.key] = claim
  }
  return claims
}

/** Undefined if this host should have no claim on the slot, or release the one that it has. */
const nextClaim = (slot: Slot, context: ClaimContext): Claim | undefined => {
  const { self } = context
  const local = slot.claimants.find(
    ({ host, claim }) => host === self && claim.phase !== 'releasing',
  )
  if (!local)
    return slot.target?.host === self ? createClaim(slot, context) : claimTentatively(slot, context)

  const { claim } = local
  if (hasLostQuorum(slot, claim, context)) return undefined
  if (mustWaitForSync(slot, local, context)) return claim
  if ((slot.run?.host ?? self) !== self) return undefined
  if (slot.owner && slot.owner.host !== self) return yieldToOwner(slot, local, slot.owner, context)
  if (claim.phase === 'pending' && canActivate(slot, context)) return activateClaim(claim)
  if (claim.phase === 'suspended' && canResume(slot, claim, context)) {
    return resumeClaim(slot, claim, context)
  }
  return claim
}

const createClaim = (slot: Slot, context: ClaimContext): Claim => ({
  phase: 'pending',
  claimedAt: nextClaimTime(slot, context),
  reason: slot.target?.reason ?? '',
  revision: serviceRevision(slot.service),
})

/** Its time for competing claims passes while the owner is still only silent. */
const claimTentatively = (slot: Slot, context: ClaimContext): Claim | undefined => {
  const { key, successor } = slot
  const own = context.state.hosts.get(context.self)?.claims[key]
  // The container of an ordinary claim that is being released may still run.
  if (successor?.host !== context.self || (own && own.replaces === undefined)) return undefined
  context.hasSettled(key)
  const { reason, replaces } = successor
  const isCurrent = own?.phase === 'pending' && own.replaces === replaces
  return isCurrent ? own : { ...createClaim(slot, context), reason, replaces }
}

const activateClaim = ({ replaces: _, ...claim }: Claim): Claim => ({ ...claim, phase: 'active' })

/** The claim gets a new time, so that it loses to a failover that this host has not heard of. */
const resumeClaim = (slot: Slot, claim: Claim, context: ClaimContext): Claim => ({
  ...activateClaim(claim),
  claimedAt: nextClaimTime(slot, context),
})

const releaseClaim = (claim: Claim): Claim =>
  claim.phase === 'releasing' ? claim : { ...claim, phase: 'releasing' }

/** Keeps only the report of a replica that has ended or was stopped, which must not run again. */
const suspendClaim = ({ report, ...claim }: Claim): Claim => ({
  ...claim,
  phase: 'suspended',
  ...(isFinalState(report?.status.state) && { report }),
})

/** Another host owns the slot. An evicted replica keeps serving until its replacement is ready. */
const yieldToOwner = (slot: Slot, local: Claimant, owner: Claimant, context: ClaimContext) => {
  const isServing = local.claim.report?.serves !== undefined
  const isMigration = local.eviction !== undefined && owner.eviction === undefined
  if (isMigration) {
    const keepsServing = isServing && mayOverlap(slot) && !owner.claim.report?.isReady
    return keepsServing ? local.claim : undefined
  }
  if (isServing && owner.claim.report?.serves) context.onDuplicate(slot, owner.host)
  return undefined
}

/**
 * After a restart the peers' records may be stale, so keep our claims until we have synced. Only a
 * replica that no other host can have taken over may start earlier.
 */
const mustWaitForSync = (slot: Slot, local: Claimant, context: ClaimContext): boolean =>
  context.isSyncing && !(isPinned(slot) && slot.owner === local)

const hasLostQuorum = (slot: Slot, claim: Claim, context: ClaimContext): boolean =>
  isQuorumGuarded(slot, claim) && context.isOutvoted

const canActivate = (slot: Slot, context: ClaimContext): boolean =>
  isUncontested(slot, context) && (mayOverlap(slot) || hasNoOtherContainer(slot, context))

/** With two hosts, the other cannot have had a majority alone, so it cannot have taken over. */
const canResume = (slot: Slot, claim: Claim, context: ClaimContext): boolean =>
  !isQuorumGuarded(slot, claim) || context.quorumMargin > 0 || context.liveness.size <= 2

const isUncontested = ({ key, globalHost }: Slot, context: ClaimContext): boolean =>
  globalHost !== undefined || context.liveness.size === 1 || context.hasSettled(key)

const hasNoOtherContainer = (slot: Slot, context: ClaimContext): boolean =>
  slot.claimants.every((other) => other.host === context.self || !mayStillRun(slot, other, context))

/** The replica never fails over to another host. */
const isPinned = (slot: Slot): boolean =>
  isHeldByData(slot) || slot.globalHost !== undefined || slot.run !== undefined

const isQuorumGuarded = (slot: Slot, claim: Claim): boolean =>
  isBoundByQuorum(slot) && !isPinned(slot) && !isAtRest(claim, slot.service)

/** Later than every known claim on the slot, whatever the other hosts' clocks say. */
const nextClaimTime = ({ claimants }: Slot, { clock }: ClaimContext): number =>
  Math.max(clock, ...claimants.map(({ claim }) => claim.claimedAt + 1))

/** At startup, suspends the claims whose containers do not run: another host may have taken over. */
export const suspendAfterRestart = (claims: Claims, { containers }: LocalReplicas): Claims =>
  Object.fromEntries(
    Object.entries(claims).map(([key, claim]) => {
      const isUnaffected = claim.phase === 'releasing' || containers.get(key)?.isRunning
      return [key, isUnaffected ? claim : suspendClaim(claim)]
    }),
  )

/**
 * Updates the claims from the local engine: adopts containers that have no claim, drops released
 * claims whose containers are removed, and attaches the latest reports.
 */
export const syncWithContainers = (
  claims: Claims,
  local: LocalReplicas,
  state: ClusterState,
): Claims =>
  Object.fromEntries(
    Object.entries(adoptContainers(claims, local, state))
      .filter(([key, { phase }]) => phase !== 'releasing' || local.containers.has(key))
      .map(([key, claim]) => [key, refreshClaim(key, claim, local, state)]),
  )

const adoptContainers = (claims: Claims, { containers }: LocalReplicas, state: ClusterState) => {
  const adopted = { ...claims }
  for (const [key, { createdAt, isRunning }] of containers) {
    if (adopted[key] || !state.projects.has(projectOfKey(key))) continue
    adopted[key] = {
      phase: isRunning ? 'active' : 'suspended',
      claimedAt: createdAt,
      reason: 'its container already existed',
      revision: 0,
    }
  }
  return adopted
}

const refreshClaim = (
  key: string,
  { report: lastReport, ...claim }: Claim,
  { reports }: LocalReplicas,
  state: ClusterState,
): Claim => {
  const service = state.services.get(replicaService(key))
  const report = reports && claim.phase !== 'releasing' ? reports.get(key) : lastReport
  return {
    ...claim,
    ...(service && { revision: serviceRevision(service) }),
    ...(report && { report }),
  }
}
