// Keeps CPU time for a node and its router, and makes them late victims of the OOM killer.
//
// Both are applied to a running container. So they reach one that a user or an older release has
// created, cut no connection, and cannot keep it from starting on an engine that refuses them.
import type { Docker } from '../../drivers/docker/client.ts'
import { isUnanswered } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'

class ProtectionError extends SerfnodeError<'refused'> {}

/** Against a container without shares: 16 to 1 under cgroup v1, and at least 6 to 1 under v2. */
export const CPU_SHARES = 16_384
/** Half of the memory is not counted against it, so one that leaks is still killed in the end. */
export const OOM_SCORE_ADJ = -500

const RETRY = { firstMs: 1_000, maxMs: 60_000 }

/** Shares that a user has set stay. The engine keeps the new ones when the container restarts. */
export const raiseCpuShares = async (
  docker: Pick<Docker, 'inspectContainer' | 'updateContainer'>,
  container: string,
): Promise<void> => {
  const { Id, HostConfig } = await docker.inspectContainer(container)
  const { CpuShares, RestartPolicy } = HostConfig
  if (CpuShares) return
  // An engine may take a missing policy for none.
  await docker.updateContainer(Id, {
    CpuShares: CPU_SHARES,
    ...(RestartPolicy && { RestartPolicy }),
  })
}

/** For the cgroup of the process `member`. The engine has no call that changes the score. */
export const oomScoreCommand = (member: 'self' | '1'): string[] => [
  '/usr/lib/serfnode/oom-score',
  `${OOM_SCORE_ADJ}`,
  member,
]

export const assertOomScoreSet = (output = ''): void => {
  const [line = ''] = output.trim().split('\n')
  if (line !== 'ready') throw new ProtectionError('refused', line.slice(0, 200) || 'no output')
}

/** A call that was given up may still create its helper, which is then in the way of the next. */
const isTemporary = (error: unknown): boolean =>
  isUnanswered(error) || isDockerError(error, 'conflict')

/** Repeats `apply` until the engine has done or refused it. Resolves to whether it has succeeded. */
export const tryProtection = async (
  description: string,
  apply: () => Promise<void>,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<boolean> => {
  for (let attempt = 0; !signal.aborted; attempt++) {
    try {
      await apply()
      return true
    } catch (error) {
      if (signal.aborted) break
      if (!isTemporary(error)) {
        log.info({ reason: describeError(error) }, `the engine does not allow ${description}`)
        break
      }
    }
    await pause(backoffMs(attempt, RETRY), signal)
  }
  return false
}
