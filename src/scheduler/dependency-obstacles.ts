// Why a dependency will not meet its condition without a user, and what the user can do about it.

import type { Advice, NextStep } from '../lib/steps.ts'
import { shellQuote } from '../lib/strings.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import type { ServiceDependency } from '../spec/service/service-spec.ts'
import type { RunState } from './jobs/run-status.ts'
import { currentFailure, currentReport, isWithoutHost, type Slot } from './slots.ts'

/** The fact follows the name of the dependency, and so does the step's command. */
type ObstacleText = readonly [fact: string, step?: NextStep]

const SEE_WHY = { text: 'see why with', command: 'serfnode explain' }
const SEE = { ...SEE_WHY, text: 'see' }

const OBSTACLES = {
  absent: ['is not deployed'],
  'scaled-to-zero': ['has no replicas'],
  failed: ['failed', { text: 'see why with', command: 'serfnode logs' }],
  interrupted: ['was interrupted', { text: 'to run it again', command: 'serfnode up' }],
  unknown: ['has an unknown outcome', SEE],
  unplaced: ['has no host', SEE_WHY],
  'lacks-volume': ['waits for a volume that is gone', SEE],
  stopped: ['is stopped', { text: 'to start it', command: 'serfnode start' }],
  paused: ['is paused; resume its container on its host: docker unpause'],
  'always-restarted': ['is always restarted, so it never completes; give it restart: "no"'],
  'cannot-start': ['cannot start either', SEE_WHY],
  cycle: ['is part of a dependency cycle; remove one depends_on'],
} satisfies Record<string, ObstacleText>

export type Obstacle = keyof typeof OBSTACLES

/** `db is stopped; to start it: serfnode start db`. */
export const describeObstacle = (service: string, obstacle: Obstacle): Advice => {
  const [fact, step]: ObstacleText = OBSTACLES[obstacle]
  const steps = step && [{ ...step, command: `${step.command} ${shellQuote(service)}` }]
  return { text: `${service} ${fact}`, steps }
}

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
