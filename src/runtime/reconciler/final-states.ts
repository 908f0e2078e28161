// Saves the final states that outlast a restart of the node, as `{ [containerId]: { state,
// finishedAt } }`.
import * as v from 'valibot'
import { FiniteNumberSchema } from '../../lib/json-schemas.ts'
import { readStateFile, salvageEntries, writeStateFile } from '../../lib/state-file.ts'
import { type FinalState, isFinalState, isNeverRetried } from '../../spec/task/status.ts'
import type { TaskSet } from './memory.ts'
import type { PlannedTask } from './plan-types.ts'
import { type FinalStates, isCompletion } from './restart-policy.ts'
import type { Task } from './task.ts'

/** Returns `previous` itself if nothing has changed. */
export const finalStatesToPersist = (
  previous: FinalStates,
  tasks: readonly PlannedTask[],
): FinalStates => {
  const entries = tasks.flatMap(({ task, decision: { state, container } }) =>
    container && isFinalState(state) && outlastsNodeRestart(task, state)
      ? [[container.id, { state, finishedAt: container.finishedAt }] as const]
      : [],
  )
  const isKnown = ([id, { state, finishedAt }]: (typeof entries)[number]) =>
    previous.get(id)?.state === state && previous.get(id)?.finishedAt === finishedAt
  return entries.length === previous.size && entries.every(isKnown) ? previous : new Map(entries)
}

const outlastsNodeRestart = (
  { restart: { policy }, persistsManualStop }: Task,
  state: FinalState,
): boolean =>
  state === 'done' ||
  (state === 'failed' && policy === 'no') ||
  (state === 'stopped' && (policy === 'unless-stopped' || persistsManualStop))

const SavedStateSchema = v.object({
  state: v.picklist(['done', 'failed', 'stopped']),
  finishedAt: FiniteNumberSchema,
})

export const readFinalStates = async (
  path: string,
): Promise<{ states: FinalStates; isDamaged: boolean }> => {
  const { content = {}, isDamaged } = await readStateFile(path, salvageEntries(SavedStateSchema))
  return { states: new Map(Object.entries(content)), isDamaged }
}

/** A higher exit code comes from a signal, such as the one with which a node stops its children. */
const MAX_OWN_EXIT_CODE = 128

/**
 * Guesses lost final states from the exit codes. A server that exits with 0 when its node stops is
 * taken for a finished job, which is the lesser harm than running a job twice.
 */
export const inferFinalStates = ({ tasks, containers }: TaskSet): FinalStates =>
  new Map(
    containers.flatMap(({ id, taskId, status, exitCode, finishedAt }) => {
      const restart = tasks.find((task) => task.id === taskId)?.restart
      if (!restart || status !== 'exited') return []
      const isDone = isCompletion(restart, exitCode)
      if (!isDone && (!isNeverRetried(restart) || exitCode > MAX_OWN_EXIT_CODE)) return []
      return [[id, { state: isDone ? 'done' : 'failed', finishedAt }] as const]
    }),
  )

export const saveFinalStates = (path: string, states: FinalStates): Promise<void> =>
  writeStateFile(path, Object.fromEntries(states))
