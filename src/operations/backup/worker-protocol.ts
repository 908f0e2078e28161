// A command sends the worker one line of JSON. The worker answers with lines of its progress, and then its result.
// After a result with `stays`, it takes another request.
import * as v from 'valibot'
import type { BackupSettings } from '../../spec/service/backup.ts'
import type { RestoreOptions } from '../volumes/archives/plan-restore.ts'
import { WindowSchema } from './archive/archive-windows.ts'
import type { Recovery } from './archive/choose-recovery.ts'
import {
  type Backup,
  type BackupIndex,
  type BackupPart,
  BackupSchema,
  IndexSchema,
  SurveySchema,
} from './backup-catalog.ts'
import type { ScratchRequest } from './scratch/scratch-copy.ts'

/** A mounted path of a host, and the part of a backup that replaces it. `host` is an id. */
export type PathRestore = { part: BackupPart; host: string; entry: string }

/** What a restore is about to replace. It is stored whatever the settings leave out. */
export type SaveRequest = {
  /** Services. */
  dumps: readonly string[]
  /** The dumps have only this database. */
  database?: string | undefined
  /** As the Compose file has them. */
  paths: readonly string[]
  sets: readonly { services: readonly string[]; volumes: readonly string[] }[]
  /** The backup that gets these parts too. */
  into?: StoredBackup | undefined
  /** For the index. */
  stopped?: readonly string[]
  /** It gets no index, so it is never listed. It does not wait for a lock. */
  isTrial?: boolean
}

export type WorkerRequests = {
  list: { skipsUnreadable?: boolean }
  survey: Record<string, never>
  index: { backup: Backup }
  verify: { parts: readonly BackupPart[] }
  inspectDump: { part: BackupPart; database: string }
  windows: { services: readonly string[] }
  dumpRecovered: { recovery: Recovery; specs?: ScratchRequest['specs'] }
  store: SaveRequest
  copy: ScratchRequest
  importVolumes: { part: BackupPart } & RestoreOptions
  replace: { paths: readonly PathRestore[]; dumps: readonly BackupPart[] }
}

export const WORKER_RESULTS = {
  list: v.array(BackupSchema),
  survey: SurveySchema,
  index: IndexSchema,
  verify: v.undefined(),
  inspectDump: v.object({ databases: v.array(v.string()), roles: v.array(v.string()) }),
  windows: v.array(WindowSchema),
  dumpRecovered: IndexSchema.entries.parts,
  /** Without an id, there was nothing to store. */
  store: v.object({ id: v.optional(v.string()), ...IndexSchema.entries }),
  copy: v.undefined(),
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
  v.object({
    type: v.literal('result'),
    result: v.optional(v.unknown()),
    stays: v.optional(v.boolean()),
  }),
])

export type WorkerLine = v.InferOutput<typeof WorkerLineSchema>
