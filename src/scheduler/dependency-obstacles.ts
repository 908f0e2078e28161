// Why a dependency will not meet its condition without a user, and what the user can do about it.
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import type { ServiceDependency } from '../spec/service/service-spec.ts'
import type { RunState } from './jobs/run-status.ts'
import { currentFailure, currentReport, isWithoutHost, type Slot } from './slots.ts'

/** Each text follows the name of the dependency, which is also the argument. */
const OBSTACLES = {
  absent: () => 'is not deployed',
  'scaled-to-zero': () => 'has no replicas',
  failed: (name) => `failed; see why with: serfnode logs ${name}`,
  interrupted: (name) => `was interrupted; to run it again: serfnode up ${name}`,
  unknown: (name) => `has an unknown outcome; see: serfnode explain ${name}`,
  unplaced: (name) => `has no host; see why with: serfnode explain ${name}`,
  'lacks-volume': (name) => `waits for a volume that is gone; see: serfnode explain ${name}`,
  stopped: (name) => `is stopped; to start it: serfnode start ${name}`,
  paused: () => 'is paused; resume its container with: docker unpause',
  'always-restarted': () => 'is always restarted, so it never completes; give it restart: "no"',
  'cannot-start': (name) => `cannot start either; see why with: serfnode explain ${name}`,
  cycle: () => 'is part of a dependency cycle; remove one depends_on',
} satisfies Record<string, (name: string) => string>

export type Obstacle = keyof typeof OBSTACLES

/** `db is stopped; to start it: serfnode start db`. */
export const describeObstacle = (service: string, obstacle: Obstacle): string =>
  `${service} ${OBSTACLES[obstacle](service)}`

const RUN_OBSTACLES: Partial<Record<RunState, Obstacle>> = {
  failed: 'failed',
  interrupted: 'interrupted',
  unknown: 'unknown',
  unplaced: 'unplaced',
}

/** For a replica that does not meet the condition. Undefined if it may still do so. */
export const findObstacle = (slot: Slot, dependency: ServiceDependency): Obstacle | undefined => {
  const { run, service } = slot
  if (slot.lacksVolume) return 'lacks-volume'
  if (run && RUN_OBSTACLES[run.state]) return RUN_OBSTACLES[run.state]
  if (isWithoutHost(slot)) return 'unplaced'
  // An update that fails is rolled back, and the dependent then waits for the old version.
  if (currentFailure(slot)) return service.rollbackTarget ? undefined : 'failed'
  const report = currentReport(slot)
  return report && findReportedObstacle(report, slot, dependency)
}

const findReportedObstacle = (
  { status: { state } }: ReplicaReport,
  { service: { spec } }: Slot,
  { condition }: ServiceDependency,
): Obstacle | undefined => {
  if (state === 'stopped' || state === 'paused' || state === 'failed') return state
  const isAlwaysRestarted = ['always', 'unless-stopped'].includes(spec.restart.policy)
  return condition === 'service_completed_successfully' && isAlwaysRestarted
    ? 'always-restarted'
    : undefined
}
