// Which snapshots a successful backup makes obsolete. Only those of its own series ever are. Pure.
import { DAY_MS } from '../../../lib/time.ts'
import { KEEP_RULES, type KeepPolicy } from '../../../spec/service/backup.ts'
import {
  type Backup,
  fileOf,
  listBackups,
  REHEARSAL_FILE,
  type ResticSnapshot,
  readTag,
} from '../backup-catalog.ts'

/** For a partial backup, and for what an interrupted one has left. */
const INCOMPLETE_KEPT_MS = 30 * DAY_MS

/** In UTC. A week begins on Monday, and the epoch was a Thursday. */
const PERIODS: Record<keyof KeepPolicy, (backup: Backup) => string | number> = {
  last: ({ id }) => id,
  hourly: ({ time }) => time.slice(0, 13),
  daily: ({ time }) => time.slice(0, 10),
  weekly: ({ time }) => Math.floor((Date.parse(time) / DAY_MS + 3) / 7),
  monthly: ({ time }) => time.slice(0, 7),
  yearly: ({ time }) => time.slice(0, 4),
}

/** As in restic: the last backup of each of the latest periods that have one. */
const selectByPolicy = (backups: readonly Backup[], keep: KeepPolicy): Backup[] =>
  KEEP_RULES.flatMap((rule) => {
    const lastOfEach = [...new Map(backups.map((each) => [PERIODS[rule](each), each])).values()]
    return keep[rule] ? lastOfEach.slice(-keep[rule]) : []
  })

/** A part is gone or has lost half of its size, as when a database was emptied. */
const hasShrunk = (backup: Backup, next: Backup | undefined): boolean =>
  next !== undefined &&
  Object.entries(backup.files).some(([file, bytes]) => (next.files[file] ?? 0) < bytes / 2)

/** `latest` is the id of the backup that has just succeeded. */
export const findObsoleteSnapshots = (
  all: readonly ResticSnapshot[],
  { series, latest, keep, now }: { series: string; latest: string; keep: KeepPolicy; now: number },
): ResticSnapshot[] => {
  const snapshots = all.filter((each) => readTag(each, 'series') === series)
  const backups = listBackups(snapshots)
  const complete = backups.filter(({ kind }) => kind === 'complete')
  const kept = [
    ...selectByPolicy(complete, keep),
    ...complete.filter((each, index) => each.id === latest || hasShrunk(each, complete[index + 1])),
    ...backups.filter(({ kind }) => kind === 'undo'),
  ].map(({ id }) => id)
  const lastRehearsal = snapshots.findLast((each) => fileOf(each) === REHEARSAL_FILE)
  return snapshots.filter((snapshot) => {
    const id = readTag(snapshot, 'backup') ?? ''
    if (kept.includes(id) || snapshot === lastRehearsal) return false
    return (
      complete.some((each) => each.id === id) ||
      Date.parse(snapshot.time) < now - INCOMPLETE_KEPT_MS
    )
  })
}
