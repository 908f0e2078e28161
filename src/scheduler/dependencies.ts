// Evaluates `depends_on` across hosts, from the reports in their claims and the logs of jobs. A
// dependency is met, is on its way, or has an obstacle that only a user can remove.
import { isJob, type ServiceDependency } from '../spec/service/service-spec.ts'
import { findObstacle, type Obstacle } from './dependency-obstacles.ts'
import type { LivenessMap } from './liveness.ts'
import {
  currentReport,
  groupByService,
  isOwnerUp,
  isUpToDate,
  type Slot,
  trustedReport,
} from './slots.ts'
import { type ServiceRecord, siblingServiceKey } from './state.ts'
import type { ClusterView } from './view.ts'

/** `blocks`: the dependent must not start. Without an obstacle, that may end by itself. */
export type DependencyCheck = ServiceDependency & { blocks: boolean; obstacle?: Obstacle }

export type DependencyChecker = {
  /** The dependencies that keep a service from starting. */
  unmet(serviceKey: string): DependencyCheck[]
  /** The dependencies that a service starts without. */
  skipped(serviceKey: string): DependencyCheck[]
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
  const results = new Map<string, DependencyCheck[]>()
  /** Services from two Compose files may depend on each other. */
  const inProgress = new Set<string>()

  const checkAll = (serviceKey: string): DependencyCheck[] => {
    const dependent = state.services.get(serviceKey)
    const known = results.get(serviceKey)
    if (known || !dependent) return known ?? []
    inProgress.add(serviceKey)
    const checks = dependent.spec.needs.map((need) => check(serviceKey, dependent, need))
    inProgress.delete(serviceKey)
    results.set(serviceKey, checks)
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
      return { ...need, blocks: false, obstacle: exists ? 'scaled-to-zero' : 'absent' }
    }
    const missing = slots.filter((slot) => !isMetFor(dependent, slot, need, liveness))
    if (missing.length === 0) return { ...need, blocks: false }
    const mustWait =
      !canDoWithout(dependent, need, slots, liveness) ||
      (missing.some(({ run }) => run) && (slotsByService.get(serviceKey) ?? []).some(isResuming))
    if (!mustWait && need.required !== false) return { ...need, blocks: false }
    const obstacle =
      missing.map((slot) => findObstacle(slot, need)).find(Boolean) ?? inherit(otherKey, missing)
    if (!obstacle) return { ...need, blocks: mustWait }
    return { ...need, blocks: need.required !== false, obstacle }
  }

  /** A dependency that has not started cannot get past the obstacles of its own dependencies. */
  const inherit = (otherKey: string, missing: readonly Slot[]): Obstacle | undefined => {
    if (missing.every(hasStarted)) return undefined
    if (inProgress.has(otherKey)) return 'cycle'
    const obstacles = checkAll(otherKey).flatMap(
      ({ blocks, obstacle }) => (blocks && obstacle) || [],
    )
    if (obstacles.length === 0) return undefined
    return obstacles.includes('cycle') ? 'cycle' : 'cannot-start'
  }

  return {
    unmet: (serviceKey) => checkAll(serviceKey).filter(({ blocks }) => blocks),
    skipped: (serviceKey) =>
      checkAll(serviceKey).filter(({ blocks, obstacle }) => !blocks && obstacle),
  }
}

/** A job gets one attempt, so it does not rely on the last report of an unreachable host. */
const isMetFor = (
  { spec }: ServiceRecord,
  slot: Slot,
  { condition }: ServiceDependency,
  liveness: LivenessMap,
): boolean =>
  meetsCondition(slot, condition) && (!isJob(spec) || trustedReport(slot, liveness) !== undefined)

/** A version that has run before needs no later run of its job, and no host that is unreachable. */
const canDoWithout = (
  { spec, converged, isRollback }: ServiceRecord,
  { condition }: ServiceDependency,
  slots: readonly Slot[],
  liveness: LivenessMap,
): boolean => {
  if (isJob(spec) || !(converged || isRollback)) return false
  const isEnough = (slot: Slot): boolean =>
    slot.run !== undefined || meetsCondition(slot, condition) || servesUnchecked(slot, condition)
  return slots.some(isEnough) || slots.every((slot) => isLost(slot, liveness))
}

const meetsCondition = (slot: Slot, condition: ServiceDependency['condition']): boolean => {
  if (slot.run && condition !== 'service_healthy') {
    const { state, record } = slot.run
    return state === 'succeeded' || (condition === 'service_started' && Boolean(record?.startedAt))
  }
  const report = currentReport(slot)
  if (condition === 'service_started') return Boolean(report?.hasRun || report?.isReady)
  if (condition === 'service_completed_successfully') return report?.status.state === 'done'
  // A job is ready only when it has succeeded.
  return report?.status.health?.status === 'healthy' && (report.isReady || slot.run !== undefined)
}

/** Earlier releases took any ready replica for healthy, and what they started must still fail over. */
const servesUnchecked = (slot: Slot, condition: ServiceDependency['condition']): boolean =>
  condition === 'service_healthy' && isUpToDate(slot)

const isResuming = (slot: Slot): boolean => currentReport(slot)?.awaitsDependencies === true

const hasStarted = (slot: Slot): boolean => meetsCondition(slot, 'service_started')

const isLost = (slot: Slot, liveness: LivenessMap): boolean =>
  slot.owner ? !isOwnerUp(slot, liveness) : slot.blocked !== undefined
