// Saves the final states that outlast a restart of the node, as `{ [containerId]: { state,
// finishedAt } }`.
import { readFileIfExists, saveJson } from '../../lib/files.ts'
import { type FinalState, isFinalState } from '../../spec/task/status.ts'
import type { PlannedTask } from './plan-types.ts'
import type { FinalStates } from './restart-policy.ts'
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

/** An unreadable file or entry counts as absent, so that its containers start again. */
export const readFinalStates = async (path: string): Promise<FinalStates> => {
  try {
    const entries = Object.entries(JSON.parse((await readFileIfExists(path)) ?? '{}'))
    return new Map(
      entries.flatMap(([id, entry]) => {
        const { state, finishedAt } = entry as { state: string; finishedAt: number }
        return isFinalState(state) && Number.isFinite(finishedAt)
          ? [[id, { state, finishedAt }] as const]
          : []
      }),
    )
  } catch {
    return new Map()
  }
}

export const saveFinalStates = (path: string, states: FinalStates): Promise<void> =>
  saveJson(path, Object.fromEntries(states))
