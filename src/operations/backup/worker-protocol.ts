// A command sends the worker one line of JSON. The worker answers with lines of its progress, and then its result.
import * as v from 'valibot'
import type { BackupSettings } from '../../spec/service/backup.ts'
import type { RestoredProject } from '../volumes/archives/plan-restore.ts'
import {
  type Backup,
  type BackupIndex,
  type BackupPart,
  BackupSchema,
  IndexSchema,
} from './backup-catalog.ts'

/** A mounted path of a host, and the part of a backup that replaces it. `host` is an id. */
export type PathRestore = { part: BackupPart; host: string; entry: string }

export type WorkerRequests = {
  list: object
  index: { backup: Backup }
  verify: { parts: readonly BackupPart[] }
  /** Stores the data of these services, for undoing a restore. */
  save: { services: readonly string[]; hasVolumes: boolean }
  importVolumes: { part: BackupPart; name: string; project: RestoredProject }
  replace: { paths: readonly PathRestore[]; dumps: readonly BackupPart[] }
}

export const WORKER_RESULTS = {
  list: v.array(BackupSchema),
  index: IndexSchema,
  verify: v.undefined(),
  /** Without an id, there was nothing to store. */
  save: v.object({ id: v.optional(v.string()), ...IndexSchema.entries }),
  importVolumes: v.undefined(),
  replace: v.undefined(),
} satisfies Record<keyof WorkerRequests, v.GenericSchema>

export type WorkerAction = keyof WorkerRequests

export type WorkerResult<Action extends WorkerAction> = v.InferOutput<
  (typeof WORKER_RESULTS)[Action]
>

export type StoredBackup = BackupIndex & { id?: string | undefined }

export type WorkerMessage<Action extends WorkerAction = WorkerAction> = {
  action: Action
  request: WorkerRequests[Action]
  settings: BackupSettings
  /** How advice begins. */
  prefix: string
}

export const WorkerLineSchema = v.variant('type', [
  v.object({ type: v.literal('progress'), text: v.string() }),
  v.object({ type: v.literal('error'), text: v.string(), hint: v.optional(v.string()) }),
  v.object({ type: v.literal('result'), result: v.optional(v.unknown()) }),
])

export type WorkerLine = v.InferOutput<typeof WorkerLineSchema>
