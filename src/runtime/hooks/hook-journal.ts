// How far the hooks of each container have come. It is saved before and after each hook, so that
// the next agent neither repeats one nor skips one.
import * as v from 'valibot'
import { createSerialQueue } from '../../lib/async.ts'
import { IntegerSchema, StringListSchema } from '../../lib/json-schemas.ts'
import { readStateFile, salvageEntries, writeStateFile } from '../../lib/state-file.ts'

const HookProgressSchema = v.object({
  /** The index of the first hook that has not succeeded. */
  next: IntegerSchema,
  /** The engine's exec for that hook, once there is one. */
  execId: v.optional(v.string()),
  /** For `pre_start`: this replica also runs the hooks that the service shares. */
  includesShared: v.optional(v.boolean()),
  isDone: v.optional(v.boolean()),
  failure: v.optional(v.object({ reason: v.string(), lines: StringListSchema })),
})

export type HookProgress = v.InferOutput<typeof HookProgressSchema>

const HookRecordSchema = v.object({
  /** The container has stopped for good, so `pre_start` runs again if a user starts it. */
  hasEnded: v.optional(v.boolean()),
  /** Belongs to the start that follows this run. */
  pre_start: v.optional(HookProgressSchema),
  post_start: v.optional(HookProgressSchema),
  pre_stop: v.optional(HookProgressSchema),
})

/** The hooks of one run of a container. */
export type HookRecord = v.InferOutput<typeof HookRecordSchema>

/** Where a list of hooks continues, and how to record that it has advanced. */
export type HookCursor = { progress: HookProgress; save(progress: HookProgress): Promise<void> }

/** Keeps `records`, whose keys are those of `runKey`. Without a `path` nothing is saved. */
export const createHookJournal = (
  records: Map<string, HookRecord>,
  path: string | undefined,
  onSaveError: (error: unknown) => void,
) => {
  const enqueue = createSerialQueue()
  const save = async (): Promise<void> => {
    if (path)
      await enqueue(() => writeStateFile(path, Object.fromEntries(records))).catch(onSaveError)
  }
  return {
    load: async (): Promise<void> => {
      if (!path) return
      const { content = {} } = await readStateFile(path, salvageEntries(HookRecordSchema))
      for (const [key, record] of Object.entries(content)) records.set(key, record)
    },
    records: (): ReadonlyMap<string, HookRecord> => records,
    update: (key: string, changes: HookRecord): Promise<void> => {
      records.set(key, { ...records.get(key), ...changes })
      return save()
    },
    remove: (key: string): Promise<void> => {
      records.delete(key)
      return save()
    },
  }
}
