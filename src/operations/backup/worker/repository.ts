// What is done to the repository as a whole: before a backup is stored, and after it.
import { CommandError } from '../../../lib/command-error.ts'
import { fileOf, INDEX_FILE, type ResticSnapshot } from '../backup-catalog.ts'
import { ResticError } from './restic.ts'
import { findObsoleteSnapshots } from './retention.ts'
import type { WorkerContext } from './worker-context.ts'

type RepositoryContext = Pick<WorkerContext, 'restic' | 'settings' | 'err'>

const hasCode = (error: unknown, code: ResticError['code']): boolean =>
  error instanceof ResticError && error.code === code

/** Resolves to the project's snapshots. Throws if no backup could be written now. */
export const prepareRepository = async (
  { restic, err }: RepositoryContext,
  { creates }: { creates: boolean },
): Promise<ResticSnapshot[]> => {
  const snapshots = await restic.list().catch(async (error: unknown) => {
    if (!creates || !hasCode(error, 'no-repository')) throw error
    await restic.run(['init'])
    err.line('created the repository; keep its password outside the cluster')
    return []
  })
  // It removes only the locks of programs that have died.
  await restic.run(['unlock'])
  return snapshots
}

export const applyRetention = async (
  latest: string,
  series: string,
  { restic, settings: { keep }, err }: RepositoryContext,
): Promise<void> => {
  if (keep === 'all') return
  const obsolete = findObsoleteSnapshots(await restic.list(), {
    series,
    latest,
    keep,
    now: Date.now(),
  })
  if (obsolete.length === 0) return
  const forget = async (isIndex: boolean): Promise<number> => {
    const ids = obsolete
      .filter((each) => (fileOf(each) === INDEX_FILE) === isIndex)
      .map(({ id }) => id)
    if (ids.length > 0) await restic.run(['forget', ...(isIndex ? [] : ['--prune']), ...ids])
    return ids.length
  }
  try {
    // The indexes go first, so that a backup is never listed without its parts.
    const count = await forget(true)
    await forget(false)
    err.line(`old backups removed: ${count}`)
  } catch (cause) {
    if (!hasCode(cause, 'locked'))
      throw new CommandError(
        'failed',
        `backup ${latest} is complete, but old ones cannot be removed`,
        { cause },
      )
    err.line('old backups stay until a later run, because the repository is locked')
  }
}
