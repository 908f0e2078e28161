// Whether an exited container is started again. The wait before a restart is in task-history.ts.

import type { FinalState } from '../../spec/task/status.ts'
import type { RestartPolicy } from '../../spec/types.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { SIGKILL_EXIT_CODE } from '../observed-container.ts'
import type { ManualAction } from './manual-actions.ts'
import type { TrackedTask } from './tracked-task.ts'

/**
 * Final states by container id. They are saved across restarts of the node, because the engine
 * shows no difference between a job that completed and a server that was stopped with its node.
 */
export type FinalStates = ReadonlyMap<string, { state: FinalState; finishedAt: number }>

/** What is needed to tell why a container exited. */
export type ExitContext = {
  /**
   * When the node (for children) or the engine (for replicas) last came back, in Unix ms. An
   * earlier exit was caused by that downtime and is not the container's failure.
   */
  downtimeEndedAt: number
  /** By container id. */
  manualActions: ReadonlyMap<string, ManualAction>
  finalStates: FinalStates
}

/** Returns undefined if the container has not exited, or is to be started again. */
export const findFinalState = (
  {
    task: { restart },
    history,
    namespaceLoss,
  }: Pick<TrackedTask, 'task' | 'history' | 'namespaceLoss'>,
  { id, status, exitCode, oom, finishedAt }: ObservedContainer,
  { downtimeEndedAt, manualActions, finalStates }: ExitContext,
): FinalState | undefined => {
  if (status !== 'exited') return undefined
  if (manualActions.get(id) === 'stopped') return 'stopped'
  const saved = finalStates.get(id)
  if (saved?.finishedAt === finishedAt) return saved.state
  if (finishedAt <= downtimeEndedAt || namespaceLoss) return undefined
  if (isCompletion(restart, exitCode)) return 'done'
  if (restart.kills_only && (oom || exitCode !== SIGKILL_EXIT_CODE)) return 'failed'
  return isOutOfRetries(restart, history.failures) ? 'failed' : undefined
}

/** Whether exiting with this code means that the task has done its work. */
export const isCompletion = ({ policy }: RestartPolicy, exitCode: number): boolean =>
  exitCode === 0 && (policy === 'no' || policy === 'on-failure')

const isOutOfRetries = (
  { policy, times = Number.POSITIVE_INFINITY }: RestartPolicy,
  failures: number,
): boolean => policy === 'no' || (policy === 'on-failure' && failures > times)
