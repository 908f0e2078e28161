// Chooses the host of each replica. Every host runs this on the same replicated state and reaches
// the same result, so there is no leader. A replica that has a host stays there. Any other goes
// through `chooseHost`: quorum, data locality, filters (`filters.ts`), then scoring (`scoring.ts`).
// Replicas that share namespaces go through it as one unit (`groups/`).

import type { Advice } from '../lib/steps.ts'
import { hostBoundResources } from '../spec/service/service-spec.ts'
import { explainDataHold } from './custody/holds.ts'
import { locateData } from './data-locality.ts'
import { describeAbsence, hasAnnouncedLeave } from './departed-hosts.ts'
import { checkGroupConstraints, isBoundByQuorum } from './groups/namespace-groups.ts'
import {
  checkUnitCapacity,
  type HostChoice,
  listGroupSlots,
  type PlacementUnit,
  placeGroup,
} from './groups/place-group.ts'
import { isDegraded, isLowOnDisk } from './health/host-health.ts'
import { checkRejection, isRejected } from './health/rejections.ts'
import {
  describeEngineWait,
  explainEngineWait,
  hasLastingFault,
} from './health/stalled-replicas.ts'
import { delaysFailover } from './image-locality.ts'
import { isDown, type LivenessMap, quorumMargin } from './liveness.ts'
import { listOriginHosts } from './mounted-paths.ts'
import { AT_ORIGIN, returnToOrigin } from './return-to-origin.ts'
import {
  computeLoads,
  explainRanking,
  type HostLoads,
  type HostScore,
  rankHostsForSlot,
} from './scoring.ts'
import { buildSlots, type Slot } from './slots.ts'
import { type ClusterState, hostName } from './state.ts'
import { explainLostVolumes, explainOrphans } from './volumes/lost-volumes.ts'

export const NO_QUORUM = 'needs more than half of the hosts to be reachable (on_cut: majority)'
const MOVING_DATA_HINT = 'see docs/data/moving.md'
const MAX_LISTED_REJECTIONS = 5

type PlacementContext = {
  state: ClusterState
  liveness: LivenessMap
  slots: readonly Slot[]
  loads: HostLoads
  hasQuorum: boolean
}

/** All desired replicas, each with its owner, its target host or the reason why it has none. */
export const placeReplicas = (state: ClusterState, liveness: LivenessMap): Slot[] => {
  const slots = buildSlots(state, liveness)
  const loads = computeLoads(slots)
  const context = { state, liveness, slots, loads, hasQuorum: quorumMargin(liveness) > 0 }
  for (const slot of slots) if (slot.target) loads.add(slot.target.host, slot)
  const groups = listGroupSlots(slots)
  // An empty member must not take the host that has the data of another.
  const isEmptyMember = (slot: Slot): number =>
    Number(slot.service.spec.members !== undefined && locateData(slot, context).length === 0)
  const singles = slots
    .filter((slot) => (!slot.group || slot.globalHost) && needsHost(slot, liveness))
    .sort((a, b) => isEmptyMember(a) - isEmptyMember(b))
  for (const members of [...groups, ...singles.map((slot) => [slot])].sort(mostConstrainedFirst)) {
    if (groups.includes(members)) placeGroup(members, context, (unit) => chooseHost(unit, context))
    else for (const slot of members) placeSingle(slot, context)
  }
  for (const slot of slots) {
    keepIfRejectedEverywhere(slot)
    const engineWait = slot.blocked === undefined && explainEngineWait(slot, context)
    if (engineWait) Object.assign(slot, toBlocked(engineWait))
    const hold = explainDataHold(slot, context)
    if (hold !== undefined) Object.assign(slot, toBlocked(hold))
    const loss = explainLostVolumes(slot, state, liveness)
    if (loss !== undefined) Object.assign(slot, toBlocked(loss), { lacksVolume: true })
    returnToOrigin(slot, context, (hostId) => canMoveTo(slot, hostId, context))
  }
  return slots
}

const toBlocked = ({ text, steps }: Advice): HostChoice => ({ blocked: text, steps })

/** The last host that could try keeps the replica, and its failure is then the service's. */
const keepIfRejectedEverywhere = (slot: Slot): void => {
  const { owner, blocked } = slot
  if (!owner || blocked === undefined || !isRejected(owner)) return
  const kept = { host: owner.host, claim: owner.claim }
  slot.owner = kept
  slot.claimants = slot.claimants.map((claimant) => (claimant === owner ? kept : claimant))
  delete slot.blocked
  delete slot.steps
}

const toUnit = (slot: Slot): PlacementUnit => ({
  slot,
  members: [slot],
  movable: [slot],
  currentHosts: [],
})

const placeSingle = (slot: Slot, context: PlacementContext): void => {
  Object.assign(slot, chooseHost(toUnit(slot), context))
  if (slot.target) context.loads.add(slot.target.host, slot)
}

const chooseHost = (unit: PlacementUnit, context: PlacementContext): HostChoice => {
  const { slot, members, currentHosts } = unit
  const { state, liveness, loads } = context
  if (lacksQuorum(slot, context)) return { blocked: NO_QUORUM }
  const [loss] = members.flatMap(
    ({ key, service }) => explainOrphans(state, key, service.spec) ?? [],
  )
  if (loss) return toBlocked(loss)

  const dataParts = members.flatMap((member) => locateData(member, context))
  const dataHosts = intersect(dataParts)
  if (dataParts.length > 0 && dataHosts.length === 0) {
    return { blocked: explainScatteredData(dataParts, state) }
  }

  const candidates = findCandidates(slot, dataHosts, state)
  const eligible = findEligible(unit, candidates, context)
  if (eligible.length === 0) return { blocked: explainNoHost(unit, candidates, dataHosts, context) }

  const volumeHome = findVolumeHome(members, candidates, state)
  if (volumeHome !== undefined && isDown(liveness.get(volumeHome))) {
    return { blocked: `waits for ${hostName(state, volumeHome)}, which may have its data` }
  }

  const currentHost = currentHosts.find((hostId) => eligible.includes(hostId))
  const preferred = volumeHome ?? currentHost ?? findMoveDestination(slot, state)
  const finalists =
    preferred && eligible.includes(preferred)
      ? [preferred]
      : preferOrigins(members, eligible, state)
  const available = finalists.filter((hostId) => acceptsReplicas(hostId, context))
  const [best, runnerUp] = rankHostsForSlot(available, slot, loads, (id) => ({
    isLowOnDisk: isLowOnDisk(state, id),
    lacksImage: delaysFailover(members, id, context),
  }))
  if (!best) return awaitHosts(finalists, context)

  const rule = explainChoice(slot, { best, runnerUp, dataHosts, volumeHome, preferred })
  return { target: { host: best.hostId, reason: `${explainMove(slot, state)}${rule}` } }
}

const preferOrigins = (members: readonly Slot[], eligible: string[], state: ClusterState) => {
  const origins = members.flatMap(({ service }) => listOriginHosts(service.spec))
  const usable = eligible.filter((id) => origins.includes(id) && !isDegraded(state, id))
  return usable.length > 0 ? usable : eligible
}

const canMoveTo = (slot: Slot, hostId: string, context: PlacementContext): boolean =>
  acceptsReplicas(hostId, context) &&
  !lacksQuorum(slot, context) &&
  findEligible(toUnit(slot), [hostId], context).length > 0

/** A host that has rejected the service is the last resort of a replica that has no host at all. */
const findEligible = (
  unit: PlacementUnit,
  candidates: readonly string[],
  context: PlacementContext,
): string[] => {
  const fitting = candidates.filter((hostId) => checkHost(unit, hostId, context) === undefined)
  const untried = fitting.filter((hostId) => !checkUnitRejections(unit, hostId, context.state))
  const hasUntried = untried.some((hostId) => !isDegraded(context.state, hostId))
  return hasUntried || unit.movable.some(({ owner }) => owner) ? untried : fitting
}

const checkUnitRejections = ({ movable }: PlacementUnit, hostId: string, state: ClusterState) =>
  movable.map((slot) => checkRejection(slot, hostId, state)).find(Boolean)

/** A host that is suspect or syncing is soon up or down, but a degraded one may stay so. */
const awaitHosts = (hostIds: readonly string[], context: PlacementContext): HostChoice => {
  const [first] = hostIds
  const isHopeless = first !== undefined && hostIds.every((id) => hasLastingFault(id, context))
  return isHopeless ? toBlocked(describeEngineWait(first, context)) : {}
}

const needsHost = ({ owner, run }: Slot, liveness: LivenessMap): boolean =>
  !run && (!owner || (owner.eviction !== undefined && liveness.get(owner.host) === 'up'))

/** Replicas with fewer options go first, because others may have to follow them to a volume. */
const mostConstrainedFirst = (a: readonly Slot[], b: readonly Slot[]): number =>
  Math.min(...a.map(flexibility)) - Math.min(...b.map(flexibility))

const flexibility = ({ globalHost, service: { spec } }: Slot): number => {
  if (globalHost || spec.placement.constraints.length > 0) return 0
  return spec.placement.has_data ? 1 : 2
}

const lacksQuorum = (slot: Slot, { hasQuorum }: PlacementContext): boolean =>
  isBoundByQuorum(slot) && !slot.globalHost && !hasQuorum

const intersect = (lists: readonly string[][]): string[] =>
  lists[0]?.filter((item) => lists.every((list) => list.includes(item))) ?? []

const findCandidates = ({ globalHost }: Slot, dataHosts: string[], state: ClusterState) => {
  if (globalHost) return [globalHost]
  return dataHosts.length > 0 ? dataHosts : [...state.hosts.keys()]
}

/** Why the unit cannot go to this host. */
const checkHost = (unit: PlacementUnit, hostId: string, context: PlacementContext) => {
  const { state, liveness, loads } = context
  const { owner, group } = unit.slot
  const host = state.hosts.get(hostId)
  if (!host || isDown(liveness.get(hostId))) return describeAbsence(state, hostId)
  if (hostId === owner?.host && !group) return owner.eviction?.reason
  return (
    checkGroupConstraints(unit.slot, hostId, state) ?? checkUnitCapacity(unit, hostId, host, loads)
  )
}

/** New volumes are created on the home host, on which both sides of a partition agree. */
const findVolumeHome = (
  members: readonly Slot[],
  candidates: readonly string[],
  state: ClusterState,
): string | undefined =>
  members.find(
    (slot) =>
      slot.service.spec.placement.volumes.length > 0 &&
      candidates.includes(slot.service.home) &&
      !checkGroupConstraints(slot, slot.service.home, state),
  )?.service.home

/** The host that `serfnode rebalance` chose for this replica. */
const findMoveDestination = ({ key, owner, group }: Slot, state: ClusterState) =>
  owner && !group ? state.moves.get(key)?.to : undefined

const acceptsReplicas = (hostId: string, { state, liveness }: PlacementContext): boolean =>
  liveness.get(hostId) === 'up' && !state.hosts.get(hostId)?.isSyncing && !isDegraded(state, hostId)

const explainScatteredData = (dataParts: readonly string[][], state: ClusterState): string => {
  const names = [...new Set(dataParts.flat())].map((hostId) => hostName(state, hostId))
  return `parts of its data are on ${names.join(' and ')}; ${MOVING_DATA_HINT}`
}

const explainNoHost = (
  unit: PlacementUnit,
  candidates: readonly string[],
  dataHosts: readonly string[],
  context: PlacementContext,
): string => {
  const name = (hostId: string): string => hostName(context.state, hostId)
  const rejections = candidates
    .slice(0, MAX_LISTED_REJECTIONS)
    .map(
      (hostId) =>
        `${name(hostId)} ${checkHost(unit, hostId, context) ?? checkUnitRejections(unit, hostId, context.state)}`,
    )
    .join(', ')
  return dataHosts.length === 0
    ? `no host fits: ${rejections}`
    : `its data is on ${dataHosts.map(name).join(', ')}, but ${rejections}; ${MOVING_DATA_HINT}`
}

type ChoiceFacts = {
  best: HostScore
  runnerUp: HostScore | undefined
  dataHosts: readonly string[]
  volumeHome: string | undefined
  preferred: string | undefined
}

/** Names the rule that decided, for `serfnode explain`. */
const explainChoice = ({ globalHost, service, group }: Slot, facts: ChoiceFacts): string => {
  const { best, runnerUp, dataHosts, volumeHome, preferred } = facts
  if (globalHost) return 'one replica per host'
  if (dataHosts.length > 0) return `${group ? 'the data of its group' : 'its data'} is there`
  if (best.hostId === volumeHome) return 'its data stays where up was called'
  if (best.hostId === preferred) {
    return group ? 'the services that it shares namespaces with are there' : 'moved by rebalance'
  }
  if (listOriginHosts(service.spec).includes(best.hostId)) return AT_ORIGIN
  if (runnerUp) return explainRanking(best, runnerUp)
  const [resource] = hostBoundResources(service.spec)
  if (best.hostId === service.home && resource) return `it uses the ${resource} of this host`
  return 'the only eligible host at that time'
}

/** Why the replica left its former host, as a prefix for the reason. Empty for a new replica. */
const explainMove = ({ owner, claimants }: Slot, state: ClusterState): string => {
  const former = owner ?? claimants.find(({ claim }) => claim.phase !== 'releasing')
  if (!former) {
    const degraded = claimants.find(({ host }) => isDegraded(state, host))
    return degraded ? `the Docker engine of ${hostName(state, degraded.host)} did not answer; ` : ''
  }
  const absence = hasAnnouncedLeave(state, former.host) ? 'had left' : 'was unreachable'
  const cause = owner?.eviction?.reason.replace(/^is /, 'was ') ?? absence
  return `${hostName(state, former.host)} ${cause}; `
}
