// Runs `post_start` and `pre_stop` hooks inside a container.
import { isDockerError } from '../../drivers/docker/errors.ts'
import { createTimeoutSignal } from '../../lib/async.ts'
import { pause } from '../../lib/time.ts'
import type { ExecHook } from '../../spec/service/hooks.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import {
  assertHookSucceeded,
  HookError,
  type HookResult,
  hookName,
  readOutputTail,
} from './hook-error.ts'
import type { HookCursor } from './hook-journal.ts'
import { readHookLabel } from './hook-label.ts'

export type ExecHookDocker = Pick<RuntimeDocker, 'execStream' | 'inspectExec'>

/** An abort ends the wait. The hook's process ends with its container at the latest. */
type ExecHookOptions = { signal: AbortSignal; cursor?: HookCursor }

/** For all `pre_stop` hooks of a container together, unless its grace period is longer. */
const PRE_STOP_TIMEOUT_S = 60
const POLL_MS = 250

/** Runs hooks in order. Rejects with HookError at the first that fails. */
export const runExecHooks = async (
  docker: ExecHookDocker,
  containerId: string,
  kind: 'post_start' | 'pre_stop',
  hooks: readonly ExecHook[],
  { signal, cursor }: ExecHookOptions,
): Promise<void> => {
  const { next = 0, execId } = cursor?.progress ?? {}
  for (const [index, hook] of hooks.entries()) {
    if (index < next) continue
    const onCreated = async (id: string) => cursor?.save({ next: index, execId: id })
    const resumed = index === next && execId ? await awaitExec(docker, execId, signal) : undefined
    const result = resumed ?? (await runExec(docker, containerId, hook, { onCreated, signal }))
    assertHookSucceeded(hookName(kind, index), result)
    await cursor?.save({ next: index + 1, isDone: index === hooks.length - 1 })
  }
}

/**
 * Runs the `pre_stop` hooks of a container, if it is running. Rejects with HookError if one fails
 * or they take too long.
 */
export const runPreStop = async (
  docker: ExecHookDocker,
  container: Pick<ObservedContainer, 'id' | 'labels' | 'status' | 'stopTimeoutS'>,
  options: ExecHookOptions,
): Promise<void> => {
  const { pre_stop } = readHookLabel(container.labels)
  if (pre_stop.length === 0 || container.status !== 'running') return
  const timeoutS = Math.max(PRE_STOP_TIMEOUT_S, container.stopTimeoutS ?? 0)
  const { signal, end } = createTimeoutSignal(
    options.signal,
    timeoutS * 1000,
    () => new HookError('timeout', `pre_stop did not finish within ${timeoutS} s`),
  )
  try {
    await runExecHooks(docker, container.id, 'pre_stop', pre_stop, { ...options, signal })
  } catch (error) {
    signal.throwIfAborted()
    // The container has stopped in the meantime, or an earlier hook has stopped it.
    if (!isDockerError(error, 'conflict') && !isDockerError(error, 'not-found')) throw error
  } finally {
    end()
  }
}

const runExec = async (
  docker: ExecHookDocker,
  containerId: string,
  { command, environment, user, privileged, working_dir }: ExecHook,
  { onCreated, signal }: { onCreated(execId: string): Promise<void>; signal: AbortSignal },
): Promise<HookResult> => {
  const { output, exitCode } = await docker.execStream(containerId, {
    cmd: [...command],
    ...(environment && { env: [...environment] }),
    ...(user && { user }),
    ...(privileged && { privileged }),
    ...(working_dir && { workingDir: working_dir }),
    onCreated,
    signal,
  })
  const lines = await readOutputTail(output)
  signal.throwIfAborted()
  return { exitCode: await exitCode(), lines }
}

/**
 * Waits for an exec that an earlier attempt has created. Undefined if it was never started. The
 * engine forgets an exec some minutes after its end; then it counts as a success.
 */
const awaitExec = async (
  docker: ExecHookDocker,
  execId: string,
  signal: AbortSignal,
): Promise<HookResult | undefined> => {
  for (; ; await pause(POLL_MS, signal)) {
    signal.throwIfAborted()
    const { Running, ExitCode } = await docker.inspectExec(execId).catch((error: unknown) => {
      if (isDockerError(error, 'not-found')) return { Running: false, ExitCode: 0 }
      throw error
    })
    if (!Running) return ExitCode === null ? undefined : { exitCode: ExitCode, lines: [] }
  }
}
