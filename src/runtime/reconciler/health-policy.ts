// When a running container counts as healthy, and when an unhealthy one is due for a restart. The
// rule `restartUnhealthy` in rules.ts acts on it.
import type { HealthStatus } from '../../spec/task/status.ts'
import type { UnhealthyRestarts } from '../../spec/types.ts'
import type { ObservedContainer } from '../observed-container.ts'

export type HealthHistory = {
  status: HealthStatus
  since: number
  /** Consecutive restarts for being unhealthy. */
  restarts: number
  /** In the current run. Until then it may be recovering, and a restart would make it begin again. */
  wasHealthy?: boolean
}

/** The wait doubles with each restart. After `times` restarts the container is left as it is. */
export const unhealthyRestartAt = (
  health: HealthHistory | undefined,
  { after, times }: UnhealthyRestarts,
): number =>
  health?.status === 'unhealthy' &&
  (health.wasHealthy || health.restarts > 0) &&
  health.restarts < times
    ? health.since + after * 2 ** health.restarts
    : Number.POSITIVE_INFINITY

/**
 * Whether a running container may get connections. The engine's first verdict can take a whole
 * check interval, so until then a successful startup probe is enough.
 */
export const isHealthy = (
  { health }: Pick<ObservedContainer, 'health'>,
  { run }: { run?: { hasPassedProbe?: boolean } | undefined },
): boolean =>
  health === undefined ||
  health.status === 'healthy' ||
  (health.status === 'starting' && run?.hasPassedProbe === true)

/** Returns `previous` itself if the status is unchanged, and undefined without a health check. */
export const updateHealthHistory = (
  previous: HealthHistory | undefined,
  { health, startedAt }: Pick<ObservedContainer, 'health' | 'startedAt'>,
  now: number,
): HealthHistory | undefined => {
  if (!health) return undefined
  const { status, checkedAt } = health
  if (previous?.status === status) return previous
  // A status from before this agent started is at least as old as the engine's last check.
  const adoptedSince = status === 'starting' ? startedAt : checkedAt || now
  return {
    status,
    since: previous ? now : adoptedSince,
    restarts: status === 'healthy' ? 0 : (previous?.restarts ?? 0),
    wasHealthy: status === 'healthy' || previous?.wasHealthy === true,
  }
}
