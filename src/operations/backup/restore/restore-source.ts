// What a restore takes its data from: a backup, a time in the archive of a database, or both.
// A recovered database is dumped, and then restored like any other. So the running one keeps a single history.
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Advice } from '../../../lib/steps.ts'
import { shellQuote } from '../../../lib/strings.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import { findArchiveObstacle } from '../archive/archive-storage.ts'
import type { RecoveryWindow } from '../archive/archive-windows.ts'
import {
  chooseRecovery,
  formatTime,
  listEnds,
  parseRecoveryTime,
  type Recovery,
  toRecovery,
} from '../archive/choose-recovery.ts'
import type { Backup, BackupIndex, BackupPart } from '../backup-catalog.ts'
import type { BackupWorker } from '../open-worker.ts'
import { type RestoreScope, toDatabaseFlag } from './choose-backup.ts'
import { selectDatabase } from './one-database.ts'

/** Each of `recoveries` takes the place of its service's dump in `index`. */
export type RestoreSource = {
  index: BackupIndex
  words: string
  recoveries: readonly Recovery[]
  backup?: Backup
}

/** The user's command, with another source. */
const toStep = (
  text: string,
  { service, database, flags = [] }: RestoreScope,
  ...source: string[]
) => {
  const words = [service ?? [], toDatabaseFlag(database), flags, source.map(shellQuote)].flat()
  return { text, command: `serfnode backup restore ${words.join(' ')}` }
}

const toDumpOnly = (scope: RestoreScope, { id }: Backup) =>
  toStep('the nightly dump alone', scope, '--from', id)

/** Before anything is read. Throws CommandError. */
export const refuseTimeFlags = (
  { at, archive, from, service }: RestoreScope,
  settings: BackupSettings,
): void => {
  const refuse = (message: string, hint: string): never => {
    throw new CommandError('usage', message, { hint })
  }
  if (at === undefined && archive) refuse('--archive needs --at', 'add --at latest, or a time')
  if (at === undefined) return
  parseRecoveryTime(at)
  if (from !== undefined) refuse('--at cannot be combined with --from', 'choose a time or a backup')
  const { archived = [] } = settings
  if (archived.includes(service ?? '')) return
  if (archived.length > 0)
    refuse('--at needs a service with an archive', `name ${archived.join(' or ')} after restore`)
  refuse(
    `--at needs an archive, and ${findArchiveObstacle(settings) ?? 'only the PostgreSQL recipe keeps one'}`,
    'leave it out to restore a nightly backup',
  )
}

export const chooseTime = async (
  scope: RestoreScope & { at: string },
  worker: BackupWorker,
): Promise<RestoreSource> => {
  const { service = '', at, archive, database } = scope
  const { time, words } = parseRecoveryTime(at)
  const windows = await worker('windows', { services: [service] })
  const recovery = chooseRecovery(
    windows,
    { service, time, archive },
    toStep('', scope, '--at', at).command,
  )
  const dump = { type: 'dump', services: [service], file: '', snapshot: '', bytes: 0 } as const
  const index = {
    version: 1,
    parts: [{ ...dump, ...(database && { database }) }],
    missing: [],
  } as const
  return { index, words: `the archive, as of ${words}`, recoveries: [recovery] }
}

type LaterCommits = { services: readonly string[]; scope: RestoreScope; isOnNewServers: boolean }

/**
 * The archive of a database that is gone goes beyond its last dump. New servers get all of it, unless the user has
 * named a backup. Anywhere else, the warnings say how. Throws CommandError if there is a choice.
 */
export const addLaterCommits = async (
  source: RestoreSource,
  { services, scope, isOnNewServers }: LaterCommits,
  worker: BackupWorker,
): Promise<RestoreSource & { warnings: Advice[] }> => {
  const { backup } = source
  if (!backup || backup.kind === 'undo' || services.length === 0) return { ...source, warnings: [] }
  const takesAll = isOnNewServers && scope.from === undefined
  const dumpOnly = toDumpOnly(scope, backup)
  let windows: readonly RecoveryWindow[]
  try {
    windows = await worker('windows', { services })
  } catch (cause) {
    if (takesAll)
      throw new CommandError('failed', 'look for commits after the last backup', {
        cause,
        hint: [dumpOnly],
      })
    return { ...source, warnings: [{ text: describeError(cause) }] }
  }
  const ends = listEnds(windows).filter(
    ({ is_current, until }) => !is_current && until > backup.time,
  )
  const offer = ({ service, until, archive }: RecoveryWindow) =>
    toStep(
      `for ${service} up to ${formatTime(until)}`,
      { ...scope, service },
      '--at',
      'latest',
      '--archive',
      archive,
    )
  const text = 'the archive has commits after this backup'
  if (!takesAll) return { ...source, warnings: ends.map((end) => ({ text, steps: [offer(end)] })) }
  if (new Set(ends.map(({ service }) => service)).size < ends.length)
    throw new CommandError(
      'conflict',
      'several databases have written to the archive since the last backup, and a new one may have been empty; restore the dump, and then one of them',
      {
        hint: [dumpOnly, ...ends.map(offer)].map((each) => [each]),
      },
    )
  const words = [
    source.words,
    ...ends.map((end) => `and the archive of ${end.service} until ${formatTime(end.until)}`),
  ].join(', ')
  return { ...source, words, recoveries: ends.map((end) => toRecovery(end)), warnings: [] }
}

/** `dump` itself, unless its database comes from the archive. Then this stores a dump of what it recovers. */
export const recoverDump = async (
  dump: BackupPart,
  { index, recoveries, backup }: RestoreSource,
  scope: RestoreScope,
  worker: BackupWorker,
  specs?: Specs,
): Promise<readonly BackupPart[]> => {
  const recovery = recoveries.find(({ service }) => dump.services.includes(service))
  if (!recovery) return [dump]
  const parts = await worker('dumpRecovered', { recovery, specs }).catch((cause: unknown) => {
    if (!backup) throw cause
    throw new CommandError('failed', `add the later commits of ${recovery.service}`, {
      cause,
      hint: [toDumpOnly(scope, backup)],
    })
  })
  return (await selectDatabase({ ...index, parts }, scope, worker)).parts
}
