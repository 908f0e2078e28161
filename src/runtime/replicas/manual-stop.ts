// The two steps of a stop or restart that a user asks for. The reconciler learns of them from the
// engine's events, so they keep no later request waiting, such as a `kill` during a slow stop.
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import type { RuntimeDocker } from '../docker.ts'
import { runPreStop } from '../hooks/exec-hooks.ts'
import { HookError } from '../hooks/hook-error.ts'
import { withHookOutput } from '../hooks/hook-output.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S, ignoreNotFound } from '../remove-container.ts'
import { ReplicaRequestError } from './outcomes/replica-requests.ts'

export type ManualStop = {
  action: 'shutdown' | 'restart'
  /** Default: the service's `stop_grace_period`. */
  timeoutS?: number | undefined
}

/** As in Compose, a hook that fails keeps the container from being stopped. */
export const requirePreStop = async (
  docker: RuntimeDocker,
  container: ObservedContainer,
  signal: AbortSignal,
): Promise<void> => {
  try {
    await runPreStop(docker, container, { signal })
  } catch (error) {
    if (!(error instanceof HookError)) throw error
    // A hook that makes its container exit is killed with it.
    if (!(await inspectIfExists(docker, container.id))?.State.Running) return
    const message = `${error.message}, so it keeps running; compose kill runs no hook`
    throw new ReplicaRequestError('conflict', withHookOutput(message, error.lines))
  }
}

/** A restart is one request to the engine, so no crash of ours comes between its stop and its start. */
export const stopOrRestart = (
  docker: RuntimeDocker,
  { id, stopTimeoutS = DEFAULT_GRACE_S }: ObservedContainer,
  { action, timeoutS = stopTimeoutS }: ManualStop,
): Promise<void> =>
  action === 'restart'
    ? docker.restartContainer(id, { timeoutS })
    : ignoreNotFound(docker.stopContainer(id, { timeoutS }))
