// One run of the job: a backup, its rehearsal if one is due, and then retention.
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import type { JobView } from '../../../views/policy-views.ts'
import {
  describeGaps,
  fileOf,
  INDEX_FILE,
  listBackups,
  parseIndex,
  REHEARSAL_FILE,
  type ResticSnapshot,
  readTag,
  toTags,
} from '../backup-catalog.ts'
import type { StoredBackup } from '../worker-protocol.ts'
import { applyRetention, prepareRepository } from './repository.ts'
import type { Restic } from './restic.ts'
import { storeBackup } from './store-backup.ts'
import { verifyParts } from './verify-parts.ts'
import type { WorkerContext } from './worker-context.ts'

export const findBackupJob = async (context: WorkerContext): Promise<JobView['backup']> =>
  (await (await requireHost(context)).hosts()).jobs?.find(
    ({ project, service }) => project === context.settings.project && service === BACKUP_SERVICE,
  )?.backup

export const readIndex = async (restic: Restic, snapshot: string) =>
  parseIndex(await restic.run(['dump', '--no-lock', '--no-cache', snapshot, `/${INDEX_FILE}`]))

/** Resolves to its last line. Throws unless a complete backup was stored and all went well. */
export const runScheduledBackup = async (context: WorkerContext): Promise<string> => {
  const { settings } = context
  const job = await findBackupJob(context)
  if (!job) throw new CommandError('failed', 'the node does not know this job')
  const { series } = job
  const earlier = await prepareRepository(context, { creates: true })

  const isOwn = (snapshot: ResticSnapshot): boolean => readTag(snapshot, 'series') === series
  const hasLostEarlier = job.last_good !== undefined && !earlier.some(isOwn)
  const stored = await storeBackup({ series }, context)
  const id = requireCompleteBackup(stored, { project: settings.project, hasLostEarlier })

  const rehearsal = earlier.findLast((each) => isOwn(each) && fileOf(each) === REHEARSAL_FILE)
  const isDue = !rehearsal || Math.abs(Date.now() - Date.parse(rehearsal.time)) >= settings.rehearse
  if (isDue) await rehearse(id, series, context)
  await applyRetention(id, series, context)
  return `backup ${id} is complete${isDue ? ', and was read back whole' : ''}`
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

/** Until it succeeds, it stays due, and so no old backup is removed. */
const rehearse = async (id: string, series: string, context: WorkerContext): Promise<void> => {
  const { restic, settings } = context
  const backup = listBackups(await restic.list()).find((each) => each.id === id)
  if (!backup) throw new CommandError('failed', `the repository has lost the new backup ${id}`)
  await verifyParts((await readIndex(restic, backup.snapshot)).parts, context)
  await restic.store(REHEARSAL_FILE, toTags({ project: settings.project, series, id }), [
    Buffer.from(`${id}\n`),
  ])
}
