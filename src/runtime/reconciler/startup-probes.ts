import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { readHealthCheck } from '../health/health-check.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import type { PlannedTask } from './plan-types.ts'

const PROBE_BACKOFF = { firstMs: 200, maxMs: 5_000 }

/**
 * Runs the health check of each newly started container until it succeeds. The engine first waits a
 * whole check interval, 30 s by default, which is too long to wait for a name to resolve.
 */
export const createStartupProbes = ({
  docker,
  onSuccess,
  signal,
}: {
  docker: Pick<RuntimeDocker, 'inspectContainer' | 'exec'>
  onSuccess: (container: ObservedContainer) => void
  signal: AbortSignal
}) => {
  const probe = async (container: ObservedContainer, stop: AbortSignal): Promise<void> => {
    const { Config } = await docker.inspectContainer(container.id)
    const check = readHealthCheck(Config)
    if (!check) return
    const { cmd, timeoutMs } = check
    for (let attempt = 0; !stop.aborted; attempt++) {
      await pause(backoffMs(attempt, PROBE_BACKOFF), stop)
      if (stop.aborted) return
      const result = await docker.exec(container.id, { cmd, timeoutMs, signal: stop }).catch(() => {
        // The container has stopped or the check hangs. The next pass will show which.
      })
      if (result?.exitCode === 0) return onSuccess(container)
    }
  }
  const jobs = createKeyedJobs<ObservedContainer>(
    (container, stop) =>
      probe(container, stop).catch(() => {
        // The container has been removed.
      }),
    signal,
  )

  return {
    /** Probes the running containers that have no verdict yet, and cancels all other probes. */
    sync: (tasks: readonly PlannedTask[]): void => {
      const pending = tasks.flatMap(({ history, decision: { state, container } }) =>
        state === 'running' &&
        container?.health?.status === 'starting' &&
        !history.run?.hasPassedProbe
          ? [container]
          : [],
      )
      jobs.sync(new Map(pending.map((container) => [runKey(container), container])))
    },
  }
}
