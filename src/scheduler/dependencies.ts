// Evaluates `depends_on` across hosts, from the reports in their claims and the logs of jobs. A
// dependency is met, is on its way, or has an obstacle that only a user can remove.

import { siblingServiceKey } from '../lib/replica-key.ts'
import { isJob, type ServiceDependency } from '../spec/service/service-spec.ts'
import { isFinalState } from '../spec/task/status.ts'
import { findObstacle, type Obstacle } from './dependency-obstacles.ts'
import { isDegraded } from './health/host-health.ts'
import { isDown, type LivenessMap } from './liveness.ts'
import { hasEnoughMembers } from './members/ready-members.ts'
import {
  currentReport,
  groupByService,
  isAtRest,
  isUpToDate,
  type Slot,
  trustedReport,
} from './slots.ts'
import { type Claim, type ServiceRecord, serviceRevision } from './state.ts'
import { type ClusterView, isWorking } from './view.ts'

export type DependencyCheck = ServiceDependency & {
  /** The replicas that must not start: all, or those that a user starts again. */
  blocks?: 'all' | 'resumed'
  /** Without one, the wait may end by itself. */
  obstacle?: Obstacle
}

export type DependencyChecker = {
  /** The dependencies that keep a replica from starting. */
  unmet(slot: Slot): DependencyCheck[]
  /** The dependencies that a service starts without. */
  skipped(serviceKey: string): DependencyCheck[]
  /** The dependencies that meet `service_healthy` only because they are ready without a health check. */
  unchecked(serviceKey: string): string[]
}

const CONDITION_SUFFIXES = {
  service_started: '',
  service_healthy: ' to be healthy',
  service_completed_successfully: ' to succeed',
}

/** Follows "waits for": `db to be healthy`. */
export const formatDependency = ({ service, condition }: ServiceDependency): string =>
  `${service}${CONDITION_SUFFIXES[condition]}`

export const createDependencyChecker = (view: ClusterView): DependencyChecker => {
  const { state, liveness } = view
  const slotsByService = groupByService(view.slots)
  const results = new Map<ServiceRecord, DependencyCheck[]>()
  /** Services from two Compose files may depend on each other. */
  const inProgress = new Set<string>()

  const checkAll = (
    serviceKey: string,
    dependent = state.services.get(serviceKey),
  ): DependencyCheck[] => {
    const known = dependent && results.get(dependent)
    if (known || !dependent) return known ?? []
    inProgress.add(serviceKey)
    const checks = dependent.spec.needs.map((need) => check(serviceKey, dependent, need))
    inProgress.delete(serviceKey)
    results.set(dependent, checks)
    return checks
  }

  const check = (
    serviceKey: string,
    dependent: ServiceRecord,
    need: ServiceDependency,
  ): DependencyCheck => {
    const otherKey = siblingServiceKey(serviceKey, need.service)
    const slots = slotsByService.get(otherKey) ?? []
    // As in Compose, there is nothing to wait for in a service without containers.
    if (slots.length === 0) {
      const exists = state.services.has(otherKey) && !state.services.get(otherKey)?.deleting
      return { ...need, obstacle: exists ? 'scaled-to-zero' : 'absent' }
    }
    const missing = slots.filter((slot) => !isMetFor(dependent, slot, need, liveness))
    if (missing.length === 0 || hasEnoughMembers(slots, view)) return need
    const isProven = hasRunBefore(dependent, slotsByService.get(serviceKey) ?? [])
    const blocks = isProven ? findBlockedReplicas(need, slots, view) : 'all'
    const isOptional = need.required === false
    if (!blocks && !isOptional) return need
    const obstacle =
      missing.map((slot) => findObstacle(slot, need)).find(Boolean) ?? inherit(otherKey, missing)
    if (obstacle && isOptional) return { ...need, obstacle }
    return { ...need, ...(blocks && { blocks }), ...(obstacle && { obstacle }) }
  }

  /** A dependency that has not started cannot get past the obstacles of its own dependencies. */
  const inherit = (otherKey: string, missing: readonly Slot[]): Obstacle | undefined => {
    const waiting = missing.filter((slot) => !hasStarted(slot))
    if (waiting.length === 0) return undefined
    if (inProgress.has(otherKey)) return 'cycle'
    const obstacles = waiting.flatMap(unmet).flatMap(({ obstacle }) => obstacle ?? [])
    if (obstacles.length === 0) return undefined
    return obstacles.includes('cycle') ? 'cycle' : 'cannot-start'
  }

  const unmet = (slot: Slot): DependencyCheck[] =>
    checkAll(slot.serviceKey, slot.service)
      .filter(({ blocks }) => blocks === 'all' || (blocks === 'resumed' && mayBeResumed(slot)))
      .filter(({ obstacle }) => !(obstacle && isFailingOver(slot, view)))

  return {
    unmet,
    skipped: (serviceKey) =>
      checkAll(serviceKey).filter(({ blocks, obstacle }) => !blocks && obstacle),
    unchecked: (serviceKey) =>
      checkAll(serviceKey)
        .filter(({ condition }) => condition === 'service_healthy')
        .map(({ service }) => service)
        .filter((name) =>
          slotsByService.get(siblingServiceKey(serviceKey, name))?.some(isReadyUnchecked),
        ),
  }
}

/** The last report of an unreachable host does not count. A job's run log needs no host. */
const isMetFor = (
  { spec }: ServiceRecord,
  slot: Slot,
  { condition }: ServiceDependency,
  liveness: LivenessMap,
): boolean => {
  if (slot.lacksVolume || !meetsCondition(slot, condition)) return false
  return (slot.run !== undefined && !isJob(spec)) || trustedReport(slot, liveness) !== undefined
}

/** A version need not have converged: some of its replicas may have no host. */
const hasRunBefore = (service: ServiceRecord, slots: readonly Slot[]): boolean => {
  if (isJob(service.spec)) return false
  if (service.converged || service.isRollback) return true
  return slots.some(({ claimants }) => claimants.some(({ claim }) => hasServed(claim, service)))
}

/** The claim of a host that has missed an edit may be from before a `down`. */
const hasServed = ({ phase, revision, report }: Claim, service: ServiceRecord): boolean =>
  phase === 'active' &&
  revision === serviceRevision(service) &&
  report?.version === service.spec.version &&
  report.isReady

/** It served on a host that is now down or degraded, so it does not wait for what only a user can repair. */
const isFailingOver = ({ claimants, service, run }: Slot, view: ClusterView): boolean =>
  !run &&
  claimants.some(({ host, claim }) =>
    isDegraded(view.state, host)
      ? claim.report?.version === service.spec.version && claim.report.hasRun
      : isDown(view.liveness.get(host)) && hasServed(claim, service),
  )

/**
 * A version that has run before fails over without a later run of its job, and without lost hosts.
 * A replica that a user starts again waits for both.
 */
const findBlockedReplicas = (
  { condition }: ServiceDependency,
  slots: readonly Slot[],
  view: ClusterView,
): DependencyCheck['blocks'] => {
  if (slots.some(({ run }) => run)) return 'resumed'
  const meeting = slots.filter((slot) => meetsCondition(slot, condition))
  if (meeting.some((slot) => !isLost(slot, view))) return undefined
  return meeting.length > 0 || slots.every((slot) => isLost(slot, view)) ? 'resumed' : 'all'
}

const meetsCondition = (slot: Slot, condition: ServiceDependency['condition']): boolean => {
  if (slot.run && condition !== 'service_healthy') {
    const { state, record } = slot.run
    return state === 'succeeded' || (condition === 'service_started' && Boolean(record?.startedAt))
  }
  const report = currentReport(slot)
  if (condition === 'service_started') return Boolean(report?.hasRun || report?.isReady)
  if (condition === 'service_completed_successfully') return report?.status.state === 'done'
  // A job is up to date only when it has succeeded.
  return isUpToDate(slot) || (slot.run !== undefined && report?.status.health?.status === 'healthy')
}

const isReadyUnchecked = (slot: Slot): boolean => {
  const { state, health } = currentReport(slot)?.status ?? {}
  return isUpToDate(slot) && !health && (state === 'running' || state === 'done')
}

/** The reconciler acts on a user's request before it reports it, so a replica at rest counts too. */
const mayBeResumed = (slot: Slot): boolean => {
  const report = currentReport(slot)
  if (report?.awaitsDependencies || isFinalState(report?.status.state)) return true
  // Only a user starts a replica elsewhere that had come to rest on a host that is now down.
  return !report?.hasRun && slot.claimants.some(({ claim }) => isAtRest(claim, slot.service))
}

const hasStarted = (slot: Slot): boolean => meetsCondition(slot, 'service_started')

const isLost = (slot: Slot, view: ClusterView): boolean =>
  slot.owner && !slot.lacksVolume ? !isWorking(view, slot.owner.host) : slot.blocked !== undefined
