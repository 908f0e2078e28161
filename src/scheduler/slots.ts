// Expands each service into one slot per desired replica, and decides which claim owns each slot.

import { groupBy } from '../lib/group-by.ts'
import { toReplicaKey } from '../lib/replica-key.ts'
import type { Advice } from '../lib/steps.ts'
import { isJob } from '../spec/service/service-spec.ts'
import { isFinalState } from '../spec/task/status.ts'
import {
  type Claimant,
  compareClaimants,
  type Eviction,
  groupClaimsByReplica,
} from './claim-precedence.ts'
import { endsClaim } from './custody/handovers.ts'
import { findUnfencedClaimant, toUnsupervised } from './fencing.ts'
import { isDrained } from './filters.ts'
import {
  checkGroupConstraints,
  findGroups,
  groupOfReplica,
  isBoundByQuorum,
  isHeldByData,
  type NamespaceGroup,
} from './groups/namespace-groups.ts'
import { isDegraded } from './health/host-health.ts'
import { checkHostFailure, isRejected } from './health/rejections.ts'
import { recallReport, withoutEarlierRun } from './jobs/run-reports.ts'
import {
  explainStalledRun,
  findRunStatus,
  isInProgress,
  type RunStatus,
} from './jobs/run-status.ts'
import { isDown, isFenced, type LivenessMap, quorumMargin } from './liveness.ts'
import {
  type Claim,
  type ClusterState,
  hostName,
  type JobRun,
  type ServiceRecord,
  serviceRevision,
} from './state.ts'

export type { Claimant }

/** A desired replica and the claims on it. */
export type Slot = {
  /** `shop/web/2`. All replicas of a global service have the same key. */
  key: string
  /** `shop/web`. */
  serviceKey: string
  number: number
  service: ServiceRecord
  /** For a global service: the host that this replica belongs to. */
  globalHost?: string
  /** The services with which it shares namespaces, and so a host. */
  group?: NamespaceGroup | undefined
  /** Strongest claim first. Includes hosts that are down. */
  claimants: readonly Claimant[]
  /** The winning claim. Its host may be down, if no other host can take over. */
  owner?: Claimant | undefined
  /** The host that should claim the replica next. */
  target?: { host: string; reason: string }
  /** The host that is going to take it over if its owner, `replaces`, stays silent. */
  successor?: { host: string; reason: string; replaces: string }
  /** Why the replica runs nowhere, or cannot leave its host. `steps` are the advice for that. */
  blocked?: string
  steps?: Advice['steps']
  /** It is blocked because one of its volumes is gone. */
  lacksVolume?: boolean
  /** For a job: this replica's part of the current run. */
  run?: RunStatus
}

type SlotContext = {
  state: ClusterState
  liveness: LivenessMap
  hasQuorum: boolean
  claimsByReplica: ReadonlyMap<string, readonly Claimant[]>
  groups: ReadonlyMap<string, NamespaceGroup>
}

export const buildSlots = (state: ClusterState, liveness: LivenessMap): Slot[] => {
  const context: SlotContext = {
    state,
    liveness,
    hasQuorum: quorumMargin(liveness) > 0,
    claimsByReplica: groupClaimsByReplica(state),
    groups: findGroups(state),
  }
  return [...state.services].flatMap(([serviceKey, service]) => {
    if (service.deleting) return []
    if (service.run) return buildJobSlots(serviceKey, service, service.run, context)
    if (service.spec.placement.is_global) {
      return findGlobalHosts(serviceKey, service, context).map((globalHost) =>
        buildSlot({ serviceKey, service, number: 1, globalHost }, context),
      )
    }
    return Array.from({ length: service.spec.replicas }, (_, index) =>
      buildSlot({ serviceKey, service, number: index + 1 }, context),
    )
  })
}

const findGlobalHosts = (
  serviceKey: string,
  service: ServiceRecord,
  { state, liveness, groups }: SlotContext,
): string[] =>
  [...liveness.keys()].filter(
    (id) =>
      !isDown(liveness.get(id)) &&
      (!isDegraded(state, id) || state.hosts.get(id)?.claims[`${serviceKey}/1`] !== undefined) &&
      checkGroupConstraints({ service, group: groups.get(serviceKey) }, id, state) === undefined,
  )

const buildSlot = (
  replica: Pick<Slot, 'serviceKey' | 'service' | 'number' | 'globalHost'>,
  context: SlotContext,
): Slot => {
  const { serviceKey, service, number, globalHost } = replica
  const key = toReplicaKey(serviceKey, number)
  const group = groupOfReplica(context.groups.get(serviceKey), serviceKey, number)
  const user = { key, service, group }
  const claimants = findClaimants(key, replica, context)
    .map(({ host, claim }) => ({
      host,
      claim: endsClaim(context.state, user, { host, claim }, isAtRest(claim, service))
        ? { ...claim, phase: 'releasing' as const }
        : claim,
      eviction: findEviction(user, { host, claim }, context.state),
    }))
    .sort((a, b) => compareClaimants(a, b, context))
  return {
    key,
    serviceKey,
    number,
    service,
    claimants,
    ...(globalHost && { globalHost }),
    ...(group && { group }),
    ...findOwner({ service, group }, claimants, context),
  }
}

const findClaimants = (
  key: string,
  { service, globalHost }: Pick<Slot, 'service' | 'globalHost'>,
  { claimsByReplica, liveness }: SlotContext,
): Claimant[] =>
  (claimsByReplica.get(key) ?? [])
    .filter(({ host }) => globalHost === undefined || host === globalHost)
    // A tentative claim counts only when the host that it replaces is down.
    .filter(({ claim }) => claim.replaces === undefined || isDown(liveness.get(claim.replaces)))
    .map((claimant) => (isJob(service.spec) ? withoutEarlierRun(claimant, service) : claimant))

/** A job has the replicas that `up` has bound. They never move, and `scale` adds none. */
const buildJobSlots = (
  serviceKey: string,
  service: ServiceRecord,
  { id, bindings }: JobRun,
  context: SlotContext,
): Slot[] =>
  bindings
    .filter(({ number }) => number <= service.spec.replicas)
    .map((binding) => {
      const { number, host, reason } = binding
      const key = toReplicaKey(serviceKey, number)
      const replica = {
        service,
        ...(service.spec.placement.is_global && host && { globalHost: host }),
      }
      const run = findRunStatus(key, { ...binding, id }, context)
      const claimants = findClaimants(key, replica, context)
      const owner = claimants.find((each) => each.host === host && each.claim.phase !== 'releasing')
      const target = host && !owner && isInProgress(run.state) && { host, reason }
      // The next scheduled run needs no user.
      const stall = !service.spec.schedule && explainStalledRun(run, context.state)
      const group = groupOfReplica(context.groups.get(serviceKey), serviceKey, number)
      return {
        ...replica,
        key,
        serviceKey,
        number,
        run,
        claimants,
        owner,
        ...(group && { group }),
        ...(target && { target }),
        ...(stall && { blocked: stall.text, steps: stall.steps }),
      }
    })

/** A stateful replica and one that has come to rest are never evicted. */
const findEviction = (
  replica: Pick<Slot, 'key' | 'service' | 'group'>,
  { host, claim }: Claimant,
  state: ClusterState,
): Eviction | undefined => {
  const { key, service, group } = replica
  if (isHeldByData(replica) || isAtRest(claim, service)) return undefined
  const unfit = checkGroupConstraints(replica, host, state)
  if (unfit) return { code: isDrained(state, host) ? 'drained' : 'unfit', reason: unfit }
  const failure = checkHostFailure(claim, service)
  if (failure) return { code: 'rejected', reason: failure }
  const isRebalanced = !group && state.moves.get(key)?.claimedAt === claim.claimedAt
  return isRebalanced ? { code: 'rebalanced', reason: 'had more than its share' } : undefined
}

/**
 * The strongest claim of a host that is not down owns the slot. If all claimants are down, the slot
 * is free for failover, unless the replica must not be started elsewhere.
 */
const findOwner = (
  replica: Pick<Slot, 'service' | 'group'>,
  claimants: readonly Claimant[],
  context: SlotContext,
): Pick<Slot, 'owner' | 'blocked'> => {
  const contenders = claimants.filter(({ claim }) => claim.phase !== 'releasing')
  const reachable = contenders.find(({ host }) => !isDown(context.liveness.get(host)))
  const unfenced = isBoundByQuorum(replica) ? findUnfencedClaimant(contenders, context) : undefined
  // A host that returns with an old claim must wait for fencing like any other.
  if (reachable && (!unfenced || reachable.claim.phase === 'active' || isHeldByData(replica)))
    return { owner: reachable }
  if (reachable) return toUnsupervised(unfenced, context) ?? { owner: unfenced }

  const [owner] = contenders.toSorted((a, b) => b.claim.claimedAt - a.claim.claimedAt)
  if (!owner) return {}
  if (isAtRestInCurrentRevision(owner.claim, replica.service)) return { owner }
  const unsupervised = toUnsupervised(isHeldByData(replica) ? owner : unfenced, context)
  if (unsupervised) return unsupervised
  if (isHeldByData(replica)) {
    const blocked = `waits for ${hostName(context.state, owner.host)}, which has its data`
    return { owner, blocked }
  }
  return mustWaitForFencing(replica, contenders, context) ? { owner } : {}
}

const isAtRestInCurrentRevision = (claim: Claim, service: ServiceRecord): boolean =>
  claim.revision === serviceRevision(service) && isAtRest(claim, service)

/** A host that is only partitioned away may run the replica until it notices that it is. */
const mustWaitForFencing = (
  replica: Pick<Slot, 'service' | 'group'>,
  contenders: readonly Claimant[],
  { liveness, hasQuorum }: SlotContext,
): boolean =>
  isBoundByQuorum(replica) &&
  hasQuorum &&
  contenders.some(({ host }) => !isFenced(liveness.get(host)))

/** The replica has finished, failed for good or was stopped manually: no other host starts it. */
export const isAtRest = ({ report }: Claim, { spec }: ServiceRecord): boolean =>
  report?.version === spec.version && isFinalState(report.status.state)

/** The owner's report, if it describes the desired version. */
export const currentReport = ({ owner, service }: Slot): Claim['report'] =>
  owner?.claim.report?.version === service.spec.version ? owner.claim.report : undefined

/** Why the desired version does not run, unless another host is about to try it. */
export const currentFailure = ({ owner, service }: Pick<Slot, 'owner' | 'service'>) => {
  const trouble = isRejected(owner) ? undefined : owner?.claim.report?.trouble
  return trouble?.version === service.spec.version ? trouble : undefined
}

/** The replica runs the desired version and is ready, or is of a job and has succeeded. */
export const isUpToDate = (slot: Slot): boolean =>
  slot.run ? slot.run.state === 'succeeded' : currentReport(slot)?.isReady === true

/** The replica was stopped in the desired version, or was created in it and not started. */
export const isStopped = (slot: Slot): boolean => currentReport(slot)?.status.state === 'stopped'

/** A replica that cannot leave a drained host keeps running there. */
export const isWithoutHost = ({ blocked, owner }: Slot): boolean =>
  blocked !== undefined && owner?.eviction?.code !== 'drained'

export const isOwnerUp = ({ owner }: Slot, liveness: LivenessMap): boolean =>
  owner !== undefined && liveness.get(owner.host) === 'up'

/** The owner's report, unless it claims that a replica serves on a host that is not up. */
export const trustedReport = (slot: Slot, liveness: LivenessMap): Claim['report'] => {
  if (slot.run?.state === 'unknown') return undefined
  const report = slot.owner?.claim.report ?? recallReport(slot, slot.run?.record)
  return isOwnerUp(slot, liveness) || !report?.serves ? report : undefined
}

/** Slots by service key. */
export type SlotsByService = ReadonlyMap<string, readonly Slot[]>

export const groupByService = (slots: readonly Slot[]): SlotsByService =>
  groupBy(slots, ({ serviceKey }) => serviceKey)
