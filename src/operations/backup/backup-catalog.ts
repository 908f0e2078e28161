// How backups are laid out in a repository. A backup is a snapshot of restic for each part, and one
// for its index. The index is stored last, so a backup that was interrupted is never listed.
// docs/reference/backups.md has the format.
import { sum } from 'es-toolkit'
import * as v from 'valibot'
import { CommandError } from '../../lib/command-error.ts'
import type { InferReadonly } from '../../lib/described-schemas.ts'
import { CountSchema, StringListSchema } from '../../lib/json-schemas.ts'

export const INDEX_FILE = 'index.json'
/** It notes that its backup has been read back. */
export const REHEARSAL_FILE = 'rehearsed'
/** It notes that its backup has failed a rehearsal. */
export const FAILURE_FILE = 'failed'
/** The `what` of a gap that is a service's dump. */
export const DUMP_GAP = 'the dump'

const SnapshotIdSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{8,64}$/))

const stored = {
  file: v.string(),
  snapshot: SnapshotIdSchema,
  bytes: CountSchema,
  /** Whose data it is. */
  services: StringListSchema,
}

const PartSchema = v.variant('type', [
  v.object({
    type: v.literal('dump'),
    ...stored,
    /** Loading it replaces only this database. */
    database: v.optional(v.string()),
    /** With `database`: the only roles that are created if they are missing. Never stored. */
    roles: v.optional(StringListSchema),
  }),
  v.object({
    type: v.literal('volumes'),
    ...stored,
    sets: v.array(v.object({ services: StringListSchema, volumes: StringListSchema })),
  }),
  v.object({
    type: v.literal('path'),
    ...stored,
    /** As the Compose file has it. */
    path: v.string(),
    host: v.string(),
    is_file: v.boolean(),
  }),
])

const GapSchema = v.object({ services: StringListSchema, what: v.string(), reason: v.string() })

export const IndexSchema = v.object({
  version: v.literal(1),
  parts: v.array(PartSchema),
  missing: v.array(GapSchema),
  /** In an `undo` backup: what its restore has stopped, as `PROJECT/SERVICE.NUMBER`, or a scheduled job as `PROJECT/SERVICE`. */
  stopped: v.optional(StringListSchema),
})

export type BackupPart = InferReadonly<typeof PartSchema>

/** Data that a backup should have, and does not. */
export type BackupGap = InferReadonly<typeof GapSchema>

export type BackupIndex = InferReadonly<typeof IndexSchema>

/** Throws CommandError. */
export const parseIndex = (text: string): BackupIndex => {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), IndexSchema), text)
  if (result.success) return result.output
  throw new CommandError(
    'failed',
    'the index of the backup is damaged, or of a newer version of Serfnode',
  )
}

/** `undo`: what a restore has replaced. */
const KindSchema = v.picklist(['complete', 'partial', 'undo'])

export const BackupSchema = v.object({
  id: v.string(),
  /** That of its oldest data. */
  time: v.string(),
  kind: KindSchema,
  series: v.string(),
  /** The size of each part, by its file. */
  files: v.record(v.string(), CountSchema),
  /** The services of which it lacks data. */
  lacks: StringListSchema,
  /** When it was read back. */
  rehearsed: v.optional(v.string()),
  /** The services whose dumps that rehearsal has loaded. */
  loaded: v.optional(StringListSchema),
  /** Those that it has recovered from their archives. */
  recovered: v.optional(StringListSchema),
  has_failed_rehearsal: v.optional(v.boolean()),
  /** The snapshot of its index. */
  snapshot: SnapshotIdSchema,
})

export type Backup = InferReadonly<typeof BackupSchema>

export const sizeOf = ({ files }: Backup): number => sum(Object.values(files))

/** An entry of `restic snapshots --json`. */
export const ResticSnapshotSchema = v.object({
  id: SnapshotIdSchema,
  time: v.pipe(
    v.string(),
    v.check((time) => Number.isFinite(Date.parse(time))),
  ),
  paths: v.nullish(StringListSchema, []),
  tags: v.nullish(StringListSchema, []),
  summary: v.nullish(v.object({ total_bytes_processed: CountSchema })),
})

export type ResticSnapshot = InferReadonly<typeof ResticSnapshotSchema>

export type BackupIdentity = { project: string; series: string; id: string }

export const toTags = ({ project, series, id }: BackupIdentity): string[] => [
  `project=${project}`,
  `series=${series}`,
  `backup=${id}`,
]

const readTags = ({ tags }: ResticSnapshot, key: string): string[] =>
  tags.flatMap((tag) => (tag.startsWith(`${key}=`) ? tag.slice(key.length + 1) : []))

export const readTag = (snapshot: ResticSnapshot, key: string): string | undefined =>
  readTags(snapshot, key)[0]

export const fileOf = ({ paths }: ResticSnapshot): string => paths[0]?.slice(1) ?? ''

const toIso = ({ time }: ResticSnapshot): string => new Date(time).toISOString()

/** A snapshot has the time at which restic began, and the data of a backup was copied before that. */
const findOldest = (snapshots: readonly ResticSnapshot[]): string => {
  const times = snapshots.flatMap((each) => [each.time, ...readTags(each, 'began')])
  return new Date(Math.min(...times.map(Date.parse).filter(Number.isFinite))).toISOString()
}

/** Oldest first. A later index of a backup replaces an earlier one. */
export const listBackups = (snapshots: readonly ResticSnapshot[]): Backup[] =>
  snapshots
    .flatMap((index): Backup | [] => {
      const [id, series, kind] = ['backup', 'series', 'kind'].map((key) => readTag(index, key))
      if (!id || !series || !v.is(KindSchema, kind)) return []
      const own = snapshots.filter((each) => readTag(each, 'backup') === id)
      const find = (file: string) => own.findLast((each) => fileOf(each) === file)
      if (find(INDEX_FILE) !== index) return []
      const rehearsal = find(REHEARSAL_FILE)
      const recovered = rehearsal ? readTags(rehearsal, 'recovered') : []
      const files = own
        .filter((each) => ![INDEX_FILE, REHEARSAL_FILE, FAILURE_FILE].includes(fileOf(each)))
        .map((each) => [fileOf(each), each.summary?.total_bytes_processed ?? 0])
      return {
        id,
        time: findOldest(own),
        kind,
        series,
        files: Object.fromEntries(files),
        lacks: readTags(index, 'lacks'),
        ...(rehearsal && { rehearsed: toIso(rehearsal), loaded: readTags(rehearsal, 'loaded') }),
        ...(recovered.length > 0 && { recovered }),
        ...(find(FAILURE_FILE) && { has_failed_rehearsal: true }),
        snapshot: index.id,
      }
    })
    .sort((a, b) => Date.parse(a.time) - Date.parse(b.time))

/** Retention keeps the note of the last one that passed, also when its backup is gone. */
export const findLastRehearsal = (snapshots: readonly ResticSnapshot[]) =>
  snapshots.findLast((each) => [REHEARSAL_FILE, FAILURE_FILE].includes(fileOf(each)))

export const SurveySchema = v.object({
  backups: v.array(BackupSchema),
  rehearsal: v.optional(v.object({ time: v.string(), has_failed: v.boolean() })),
})

export type BackupSurvey = InferReadonly<typeof SurveySchema>

export const surveyBackups = (snapshots: readonly ResticSnapshot[]): BackupSurvey => {
  const last = findLastRehearsal(snapshots)
  return {
    backups: listBackups(snapshots),
    rehearsal: last && { time: toIso(last), has_failed: fileOf(last) === FAILURE_FILE },
  }
}

export const describeBackupNotes = ({
  kind,
  files,
  lacks,
  rehearsed,
  loaded = [],
  recovered = [],
  has_failed_rehearsal,
}: Backup): string =>
  [
    kind === 'undo' && `what a restore has replaced: ${Object.keys(files).join(', ')}`,
    lacks.length > 0 && `lacks data of ${lacks.join(', ')}`,
    has_failed_rehearsal && 'has failed its rehearsal',
    loaded.length > 0 && `a rehearsal has loaded ${loaded.join(', ')}`,
    recovered.length > 0 && `has recovered ${recovered.join(', ')} from its archive`,
    rehearsed && 'was read back whole',
  ]
    .filter(Boolean)
    .join('; ')

/** `shop_data of db (h2 is unreachable)`. */
export const describeGaps = (gaps: readonly BackupGap[]): string =>
  gaps
    .map(({ services, what, reason }) => `${what} of ${services.join(', ')} (${reason})`)
    .join('; ')
