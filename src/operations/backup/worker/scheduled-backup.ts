// One run of the job: a backup, its rehearsal if one is due, and then retention.
import { CommandError } from '../../../lib/command-error.ts'
import { stableHash } from '../../../lib/hash.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { ServiceSpec, Specs } from '../../../spec/service/service-spec.ts'
import type { JobView } from '../../../views/policy-views.ts'
import type { RecoveryWindow } from '../archive/archive-windows.ts'
import { toRecovery } from '../archive/choose-recovery.ts'
import {
  type BackupPart,
  describeGaps,
  FAILURE_FILE,
  findLastRehearsal,
  REHEARSAL_FILE,
  type ResticSnapshot,
  readTag,
  toTags,
} from '../backup-catalog.ts'
import { listLoadable, nameScratchCopy, type ScratchRequest } from '../scratch/scratch-copy.ts'
import { NoRoomError } from '../scratch/scratch-room.ts'
import type { StoredBackup } from '../worker-protocol.ts'
import { type Contents, listLacking } from './database-contents.ts'

export type JobActions = {
  observe(): Promise<{ job: JobView['backup']; specs: Specs }>
  /** Resolves to the earlier snapshots. */
  prepare(): Promise<readonly ResticSnapshot[]>
  store(series: string): Promise<StoredBackup>
  /** From the storage. */
  readParts(id: string): Promise<readonly BackupPart[]>
  verify(parts: readonly BackupPart[]): Promise<void>
  loadCopy(request: ScratchRequest, inspect: () => Promise<void>): Promise<void>
  readContents(project: string, service: string, spec: ServiceSpec | undefined): Promise<Contents>
  /** For the archive of the service's log. */
  takeBase(service: string): Promise<void>
  readWindows(service: string): Promise<readonly RecoveryWindow[]>
  /** Stores a snapshot that says something about a backup. */
  note(file: string, tags: readonly string[]): Promise<void>
  applyRetention(id: string, series: string): Promise<void>
}

/** Resolves to its last line. Throws unless a complete backup was stored and all went well. */
export const runScheduledBackup = async (
  settings: BackupSettings,
  actions: JobActions,
): Promise<string> => {
  const { project, commands } = settings
  const { job, specs } = await actions.observe()
  if (!job) throw new CommandError('failed', 'the node does not know this job')
  const { series } = job
  const earlier = (await actions.prepare()).filter((each) => readTag(each, 'series') === series)
  const setup = stableHash(
    Object.entries(commands).map(([service, own]) => [
      service,
      own,
      specs[service]?.image_mark,
      ...(settings.archived ?? []),
    ]),
  )
  const isDue = isRehearsalDue(earlier, setup, settings.rehearse, Date.now())
  const before = new Map<string, Contents | undefined>()
  // As during an election. The look after the dump then counts alone.
  for (const service of isDue ? Object.keys(commands) : [])
    before.set(
      service,
      await actions.readContents(project, service, specs[service]).catch(() => undefined),
    )

  const hasLostEarlier = job.last_good !== undefined && earlier.length === 0
  const id = requireCompleteBackup(await actions.store(series), { project, hasLostEarlier })
  const tags = toTags({ project, series, id })
  // Until it succeeds, it stays due, and so no old backup is removed.
  const loaded = isDue
    ? await rehearse(id, { settings, specs, before }, actions).catch(async (cause: unknown) => {
        if (cause instanceof NoRoomError)
          throw new CommandError('failed', `backup ${id} is stored, but not rehearsed`, { cause })
        await Promise.allSettled([actions.note(FAILURE_FILE, tags)])
        throw new CommandError('failed', `backup ${id} has failed its rehearsal`, { cause })
      })
    : undefined
  const facts = [`setup=${setup}`, ...(loaded ?? []).map((service) => `loaded=${service}`)]
  // The backup is good whatever becomes of an archive. A failed recovery leaves the rehearsal due.
  const [archives] = await Promise.allSettled([
    keepArchives(isDue, { settings, specs, before }, actions),
  ])
  if (loaded && archives.status === 'fulfilled')
    await actions.note(REHEARSAL_FILE, [
      ...tags,
      ...facts,
      ...archives.value.map((service) => `recovered=${service}`),
    ])
  await actions.applyRetention(id, series)
  if (archives.status === 'rejected')
    throw new CommandError('failed', `backup ${id} is complete, but not the archive`, {
      cause: archives.reason,
    })
  return `backup ${id} is complete${loaded ? ', and was read back whole' : ''}`
}

/** `setup` stands for the images and the commands that make and load the dumps. */
export const isRehearsalDue = (
  snapshots: readonly ResticSnapshot[],
  setup: string,
  everyMs: number,
  now: number,
): boolean => {
  const last = findLastRehearsal(snapshots)
  return (
    !last || readTag(last, 'setup') !== setup || Math.abs(now - Date.parse(last.time)) >= everyMs
  )
}

/** Returns its id. A loss is reported whatever else is wrong: the next run would no longer notice it. */
export const requireCompleteBackup = (
  { id, missing }: Pick<StoredBackup, 'id' | 'missing'>,
  { project, hasLostEarlier }: { project: string; hasLostEarlier: boolean },
): string => {
  const faults: string[] = []
  if (hasLostEarlier)
    faults.push(
      `the earlier backups are gone from the repository${id ? `; it has only the new backup ${id}` : ''}`,
    )
  if (missing.length > 0)
    faults.push(`${id ? `backup ${id} lacks` : 'nothing was stored, not'} ${describeGaps(missing)}`)
  else if (!id) faults.push(`${project} has no volume, writable folder or dump to store`)
  if (!id || faults.length > 0) throw new CommandError('failed', faults.join('; '))
  return id
}

type Rehearsed = {
  settings: BackupSettings
  specs: Specs
  before: ReadonlyMap<string, Contents | undefined>
}

/** Resolves to the services whose dumps it has loaded. */
const rehearse = async (
  id: string,
  rehearsed: Rehearsed,
  actions: JobActions,
): Promise<string[]> => {
  const { settings } = rehearsed
  const parts = await actions.readParts(id)
  const services = listLoadable(parts, settings)
  await actions.verify(parts.filter((part) => listLoadable([part], settings).length === 0))
  if (services.length === 0) return []
  await compareCopy({ services, parts }, rehearsed, actions)
  return services
}

/** Resolves to the services that it has recovered. It begins at the base backup before the last, to replay a day's log. */
const keepArchives = async (
  isDue: boolean,
  rehearsed: Rehearsed,
  actions: JobActions,
): Promise<string[]> => {
  const services = (rehearsed.settings.archived ?? []).filter((name) => rehearsed.specs[name])
  for (const service of services) await actions.takeBase(service)
  for (const service of isDue ? services : []) {
    const window = (await actions.readWindows(service)).findLast(({ is_current }) => is_current)
    if (!window) throw new CommandError('failed', `the log of ${service} does not arrive`)
    const recovery = toRecovery(window, undefined, 1)
    await compareCopy({ services: [service], parts: [], recovery }, rehearsed, actions)
  }
  return services
}

const compareCopy = (
  request: Omit<ScratchRequest, 'name'>,
  { settings: { project, commands }, specs, before }: Rehearsed,
  actions: JobActions,
): Promise<void> => {
  const name = nameScratchCopy(project, 'rehearsal')
  return actions.loadCopy({ name, ...request }, async () => {
    for (const service of request.services) {
      const after = await actions.readContents(project, service, specs[service])
      const copy = await actions.readContents(name, service, specs[service])
      const contents = { before: before.get(service) ?? after, after, copy }
      const lacking = listLacking(contents, commands[service]?.omits)
      if (lacking.length > 0)
        throw new CommandError(
          'failed',
          request.recovery
            ? `the recovered copy of ${service} lacks the data of ${lacking.join(', ')}`
            : `the dump of ${service} loads, but lacks the data of ${lacking.join(', ')}; correct its command, or list that in omits`,
        )
    }
  })
}
