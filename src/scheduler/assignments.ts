// Turns this host's claims into the assignments that its reconciler runs.

import { siblingServiceKey, splitServiceKey } from '../lib/replica-key.ts'
import type { HostAssignments, ServiceAssignment } from '../runtime/replicas/assignments.ts'
import { hasSharedInitHooks } from '../spec/service/hooks.ts'
import { withPathsOfHost } from '../spec/service/mounted-paths.ts'
import { isJob } from '../spec/service/service-spec.ts'
import { createNetworkAssigner } from './addresses/assigned-networks.ts'
import { withDataHolds } from './custody/held-assignment.ts'
import {
  createDependencyChecker,
  type DependencyChecker,
  formatDependency,
} from './dependencies.ts'
import { checkConstraints } from './filters.ts'
import { canRunStable, findStableService } from './held-update.ts'
import { type LocalRuns, toJobAssignment } from './jobs/job-assignment.ts'
import { withMember } from './members/member-assignment.ts'
import { findPrimary } from './members/primary.ts'
import { findSharedHookRoles } from './pre-start.ts'
import {
  type Claimant,
  groupByService,
  isAtRest,
  isStopped,
  isUpToDate,
  type Slot,
} from './slots.ts'
import type { ServiceRecord } from './state.ts'
import { type ClusterView, isWorking, servicesWithClaims } from './view.ts'
import { withRequiredVolumes } from './volumes/lost-volumes.ts'
import { areUsersRestarting } from './volumes/replicated-volumes.ts'

type AssignmentContext = { view: ClusterView; dependencies: DependencyChecker; local: LocalRuns }

export const localAssignments = (view: ClusterView, local: LocalRuns): HostAssignments => {
  const context = { view, dependencies: createDependencyChecker(view), local }
  const assignNetworks = createNetworkAssigner(view)
  const slotsByService = groupByService(view.slots)
  const projects = new Map<string, { services: Record<string, ServiceAssignment> }>(
    [...view.state.projects].map((project) => [project, { services: {} }]),
  )
  for (const [serviceKey, service] of view.state.services) {
    const [project, name] = splitServiceKey(serviceKey)
    const services = projects.get(project)?.services
    const slots = slotsByService.get(serviceKey) ?? []
    if (!services) continue
    const assignment = withMember(toAssignment(serviceKey, service, slots, context), slots, view)
    assignment.spec = withPathsOfHost(assignment.spec, view.self)
    services[name] = {
      ...withRequiredVolumes(withDataHolds(assignment, serviceKey, slots, view), serviceKey, view),
      ...assignNetworks(serviceKey, service),
    }
  }
  return Object.fromEntries(projects)
}

const toAssignment = (
  serviceKey: string,
  service: ServiceRecord,
  slots: readonly Slot[],
  context: AssignmentContext,
): ServiceAssignment => {
  const { view } = context
  const { spec } = service
  if (service.deleting) {
    return {
      spec,
      numbers: [],
      deletion: hasDeletingDependents(serviceKey, view) ? 'later' : 'now',
    }
  }
  const stable = findStableService(service, slots, context)
  if (stable) return toHeldAssignment(serviceKey, service, stable, slots, context)
  const hooks = hasSharedInitHooks(spec.hooks) && {
    sharedHookRoles: findSharedHookRoles(slots, view),
  }
  if (isJob(spec)) {
    const prefetch = spec.schedule && {
      prefetchesImage: !checkConstraints(service, view.self, view.state),
    }
    return { ...toJobAssignment(service, slots, context), ...hooks, ...prefetch }
  }
  const waitingFor: Record<number, string[]> = {}
  const tentative = slots.filter((slot) => isClaimedTentatively(slot, view))
  for (const slot of slots) {
    const blockers = tentative.includes(slot) ? [] : findStartBlockers(slot, context)
    if (blockers) waitingFor[slot.number] = blockers
  }
  const numbers = Object.keys(waitingFor).map(Number)
  const primary = findPrimary(slots, view.liveness)
  const others = slots.filter((slot) => slot !== primary)
  const updateUpTo = numbers.length > 0 ? findRolloutTurn(others, view) : undefined
  return {
    spec,
    numbers,
    waitingFor,
    ...(tentative.length > 0 && { tentative: tentative.map(({ number }) => number) }),
    ...(updateUpTo !== undefined && { updateUpTo }),
    // The primary comes last, so that the role moves only once.
    ...(updateUpTo !== undefined && primary && { keeps: [primary.number] }),
    ...hooks,
    prefetchesImage: slots.length > 0 && mayFailOverHere(service, view),
  }
}

/** The replicas that cannot run the stable version wait for what the update waits for. */
const toHeldAssignment = (
  serviceKey: string,
  { spec: nextSpec }: ServiceRecord,
  stable: ServiceRecord,
  slots: readonly Slot[],
  context: AssignmentContext,
): ServiceAssignment => {
  const stableSlots = slots.map((slot) => ({ ...slot, service: stable }))
  const assignment = toAssignment(serviceKey, stable, stableSlots, context)
  const waitingFor = { ...assignment.waitingFor }
  for (const slot of slots) {
    if (!waitingFor[slot.number] || canRunStable(slot, stable, context)) continue
    const unmet = context.dependencies.unmet(slot).map(formatDependency)
    waitingFor[slot.number] = unmet.length > 0 ? unmet : ['its update']
  }
  return { ...assignment, waitingFor, nextSpec }
}

/** Services are removed in the reverse order of their dependencies. */
const hasDeletingDependents = (serviceKey: string, view: ClusterView): boolean =>
  [...servicesWithClaims(view)].some((otherKey) => {
    const other = view.state.services.get(otherKey)
    return (
      other?.deleting &&
      other.spec.needs.some(({ service }) => siblingServiceKey(otherKey, service) === serviceKey)
    )
  })

const isClaimedTentatively = ({ key }: Slot, { self, state }: ClusterView): boolean => {
  const claim = state.hosts.get(self)?.claims[key]
  return claim?.phase === 'pending' && claim.replaces !== undefined
}

/** What a replica waits for before it starts. Undefined if it is not assigned to this host. */
const findStartBlockers = (
  slot: Slot,
  { view: { self }, dependencies }: AssignmentContext,
): string[] | undefined => {
  const { service } = slot
  const local = slot.claimants.find(({ host }) => host === self)
  if (local?.claim.phase === 'suspended') return ['the other hosts to report whether they run it']
  if (local?.claim.phase !== 'active') return undefined
  const { report } = local.claim
  const hasRun = report?.version === service.spec.version && report.hasRun
  // The dependencies of a replica at rest apply again, in case a user starts it after them.
  if (hasRun && !isAtRest(local.claim, service)) return []
  // A new version starts only on the host where it is going to stay.
  if (isMovingAway(slot, local)) return ['another host']
  if (service.spec.no_start) return []
  return dependencies.unmet(slot).map(formatDependency)
}

/** A replica on a drained host stays there while no other host can take it. */
const isMovingAway = ({ blocked }: Slot, { eviction }: Claimant): boolean =>
  eviction !== undefined && !(eviction.code === 'drained' && blocked)

/**
 * The highest replica number that this host may update: that of the first outdated replica whose
 * host works. It is 0 if that is another host's replica of a global service.
 */
const findRolloutTurn = (slots: readonly Slot[], view: ClusterView) => {
  const outdated = slots.find(
    (slot) => !isUpToDate(slot) && !isStopped(slot) && isWorking(view, slot.owner?.host),
  )
  if (!outdated) return undefined
  if (areUsersRestarting(slots, view)) return 0
  return (outdated.globalHost ?? view.self) === view.self ? outdated.number : 0
}

const mayFailOverHere = (service: ServiceRecord, { self, state }: ClusterView): boolean =>
  !service.spec.placement.has_data && !checkConstraints(service, self, state)
