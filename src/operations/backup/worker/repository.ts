// What is done to the repository as a whole: before a backup is stored, and after it.
import { CommandError } from '../../../lib/command-error.ts'
import { fileOf, INDEX_FILE, type ResticSnapshot } from '../backup-catalog.ts'
import { type Restic, ResticError } from './restic.ts'
import { findObsoleteSnapshots } from './retention.ts'
import type { WorkerContext } from './worker-context.ts'

type RepositoryContext = Pick<WorkerContext, 'restic' | 'settings' | 'err'>

const hasCode = (error: unknown, code: ResticError['code']): boolean =>
  error instanceof ResticError && error.code === code

const createRepository = async ({ restic, err }: RepositoryContext): Promise<void> => {
  await restic.run(['init']).catch((cause: unknown) => {
    if (!/already contains (keys|snapshots)/.test(String(cause))) throw cause
    // Without the config, restic can neither tell these two cases apart nor remove a key.
    throw new CommandError(
      'failed',
      'the repository lacks its file config. If the storage has files in its snapshots/ or data/, bring config back and delete nothing. If not, its creation was interrupted: give x-serfnode.backup.to another folder',
    )
  })
  err.line('created the repository; keep its password outside the cluster')
}

/** Resolves to the project's snapshots that can be read. Throws if no backup could be written now. */
export const prepareRepository = async (
  context: RepositoryContext,
  { creates }: { creates: boolean },
): Promise<ResticSnapshot[]> => {
  const { restic } = context
  const snapshots = await restic.list({ skipsUnreadable: true }).catch(async (error: unknown) => {
    if (!creates || !hasCode(error, 'no-repository')) throw error
    await createRepository(context)
    return []
  })
  // It removes only the locks of programs that have died. Those of backups hinder no other backup.
  await restic.run(['unlock']).catch((error: unknown) => {
    if (!hasCode(error, 'denied')) throw error
  })
  return snapshots
}

/** Resolves to false if the key may not delete. */
const forgetIndexes = async (ids: readonly string[], restic: Restic): Promise<boolean> => {
  try {
    // A key that fails here could not remove the lock of `forget`, which would shut out all backups.
    await restic.run(['unlock'])
    if (ids.length > 0) await restic.run(['forget', ...ids])
  } catch (error) {
    if (hasCode(error, 'denied')) return false
    throw error
  }
  if ((await restic.list()).some(({ id }) => ids.includes(id)))
    throw new CommandError('failed', 'the storage still has what it was told to delete')
  return true
}

/** The indexes go first, so that a backup is never listed without its parts. */
const removeSnapshots = async (
  obsolete: readonly ResticSnapshot[],
  restic: Restic,
): Promise<string> => {
  const indexes = obsolete.filter((each) => fileOf(each) === INDEX_FILE).map(({ id }) => id)
  const parts = obsolete.map(({ id }) => id).filter((id) => !indexes.includes(id))
  if (!(await forgetIndexes(indexes, restic)))
    return 'old backups stay, because the key may not delete them'
  if (parts.length > 0) await restic.run(['forget', ...parts])
  // `forget --prune` would also remove the data of a snapshot that it has failed to remove.
  await restic.run(['prune'])
  return `old backups removed: ${indexes.length}`
}

/** Also with `keep: all`, it fails if a snapshot cannot be read. */
export const applyRetention = async (
  latest: string,
  series: string,
  { restic, settings: { keep }, err }: RepositoryContext,
): Promise<void> => {
  try {
    const all = await restic.list()
    if (keep === 'all') return
    const obsolete = findObsoleteSnapshots(all, { series, latest, keep, now: Date.now() })
    if (obsolete.length > 0) err.line(await removeSnapshots(obsolete, restic))
  } catch (cause) {
    const what = keep === 'all' ? 'listed' : 'removed'
    if (!hasCode(cause, 'locked'))
      throw new CommandError(
        'failed',
        `backup ${latest} is complete, but old ones cannot be ${what}`,
        { cause },
      )
    err.line('old backups stay until a later run, because the repository is locked')
  }
}
