// The part of a task's history that belongs to its container, and so outlasts the agent. It is saved
// as `{ [containerId]: RestartRecord }`.

import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import { CountSchema, FiniteNumberSchema, readonlyArray } from '../../lib/json-schemas.ts'
import { readStateFile, salvageEntries, writeStateFile } from '../../lib/state-file.ts'
import { codeOf } from '../../spec/task/reason-code.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { newHistory, type TaskHistory } from './task-history.ts'
import { primaryContainer, type TrackedTask } from './tracked-task.ts'

const RestartRecordSchema = v.object({
  restarts: CountSchema,
  reason: v.optional(v.string()),
  code: v.optional(v.string()),
  crashes: v.optional(
    v.object({
      count: CountSchema,
      lastExitAt: v.pipe(v.number(), v.minValue(0), v.maxValue(8e15)),
      runsMs: readonlyArray(FiniteNumberSchema),
    }),
  ),
})

type RestartRecord = v.InferOutput<typeof RestartRecordSchema>

/** By container id. Containers that were never restarted have none. */
export type RestartRecords = ReadonlyMap<string, RestartRecord>

/** Returns `previous` itself if nothing has changed. */
export const nextRestartRecords = (
  previous: RestartRecords,
  tasks: readonly TrackedTask[],
  containers: readonly ObservedContainer[],
): RestartRecords => {
  const containerIds = new Set(containers.map(({ id }) => id))
  const next = new Map([...previous].filter(([id]) => containerIds.has(id)))
  for (const tracked of tasks) {
    const { restarts, reason, code, crashes } = tracked.history
    const id = primaryContainer(tracked)?.id
    if (id === undefined || restarts === 0) continue
    next.set(id, { restarts, ...(reason && { reason, code }), ...(crashes && { crashes }) })
  }
  return isDeepStrictEqual(next, previous) ? previous : next
}

/** The history of a task that is tracked for the first time. */
export const restoreHistory = (records: RestartRecords, containerId = ''): TaskHistory => {
  const { restarts = 0, reason, code, crashes } = records.get(containerId) ?? {}
  return {
    ...newHistory(),
    restarts,
    ...(reason && { reason, code: codeOf({ code, reason }) }),
    ...(crashes && { crashes }),
  }
}

export const readRestartRecords = async (path: string): Promise<RestartRecords> => {
  const { content = {} } = await readStateFile(path, salvageEntries(RestartRecordSchema))
  return new Map(Object.entries(content))
}

export const saveRestartRecords = (path: string, records: RestartRecords): Promise<void> =>
  writeStateFile(path, Object.fromEntries(records))
