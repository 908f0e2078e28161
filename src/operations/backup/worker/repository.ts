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

/** Creates it if there is none. Resolves to the project's snapshots that can be read. */
export const prepareRepository = (context: RepositoryContext): Promise<ResticSnapshot[]> =>
  context.restic.list({ skipsUnreadable: true }).catch(async (error: unknown) => {
    if (!hasCode(error, 'no-repository')) throw error
    await createRepository(context)
    return []
  })

/** Resolves to false if the key may not delete. */
const tryToDelete = (args: readonly string[], restic: Restic): Promise<boolean> =>
  restic.run(args).then(
    () => true,
    (error: unknown) => (hasCode(error, 'denied') ? false : Promise.reject(error)),
  )

const forgetIndexes = async (ids: readonly string[], restic: Restic): Promise<boolean> => {
  if (ids.length > 0 && !(await tryToDelete(['forget', ...ids], restic))) return false
  if ((await restic.list()).some(({ id }) => ids.includes(id)))
    throw new CommandError('failed', 'the storage still has what it was told to delete')
  return true
}

/** The indexes go first, so that a backup is never listed without its parts. */
const removeSnapshots = async (
  obsolete: readonly ResticSnapshot[],
  isUnlocked: boolean,
  restic: Restic,
): Promise<string> => {
  const indexes = obsolete.filter((each) => fileOf(each) === INDEX_FILE).map(({ id }) => id)
  const parts = obsolete.map(({ id }) => id).filter((id) => !indexes.includes(id))
  // A key that cannot unlock could not remove the lock of `forget`, which would shut out all backups.
  if (!isUnlocked || !(await forgetIndexes(indexes, restic)))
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
    // It removes only the locks of programs that have died.
    const [all, isUnlocked] = await Promise.all([restic.list(), tryToDelete(['unlock'], restic)])
    if (keep === 'all') return
    const obsolete = findObsoleteSnapshots(all, { series, latest, keep, now: Date.now() })
    if (obsolete.length > 0) err.line(await removeSnapshots(obsolete, isUnlocked, restic))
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
