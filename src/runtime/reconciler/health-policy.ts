import type { UnhealthyRestarts } from '../../spec/types.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { HealthStatus } from './health.ts'

/** How a child has been lately; `restarts`: so often in a row it was restarted for its health. */
export type HealthHistory = { status: HealthStatus; since: number; restarts: number }

/** The course with what the engine says now; undefined: the child has no health check. */
export const updateHealthHistory = (
  before: HealthHistory | undefined,
  { health, startedAt }: Pick<ObservedContainer, 'health' | 'startedAt'>,
  now: number,
): HealthHistory | undefined => {
  if (!health) return undefined
  const { status, checkedAt } = health
  if (before?.status === status) return before
  // What was there before this agent is as old as the engine's last word at least.
  const since = before ? now : status === 'starting' ? startedAt : checkedAt || now
  return { status, since, restarts: status === 'healthy' ? 0 : (before?.restarts ?? 0) }
}

/**
 * Whether a child that runs may get connections. While the engine has no verdict yet, which may take as long
 * as the interval of its check, a check of our own that succeeded is enough.
 */
export const isHealthy = (
  { health }: Pick<ObservedContainer, 'health'>,
  { run }: { run?: { isChecked?: boolean } | undefined },
): boolean =>
  health === undefined ||
  health.status === 'healthy' ||
  (health.status === 'starting' && run?.isChecked === true)

/** When a child that stays unhealthy is restarted: later each time, and at last not any more. */
export const unhealthyRestartAt = (
  course: HealthHistory | undefined,
  { after, times }: UnhealthyRestarts,
): number =>
  course?.status === 'unhealthy' && course.restarts < times
    ? course.since + after * 2 ** course.restarts
    : Number.POSITIVE_INFINITY
