// Recovers a database in a scratch copy, and stores its dump. It gets no index, so it is never listed.
import { randomBytes } from 'node:crypto'
import { withProgress } from '../../volumes/archives/archive-files.ts'
import { type BackupPart, toTags } from '../backup-catalog.ts'
import { loadScratchCopy, nameScratchCopy } from '../scratch/scratch-copy.ts'
import type { WorkerRequests } from '../worker-protocol.ts'
import { findBackupJob } from './job-actions.ts'
import { prepareRepository } from './repository.ts'
import { createScratchActions } from './scratch-actions.ts'
import { readDump } from './service-commands.ts'
import type { WorkerContext } from './worker-context.ts'

export const dumpRecovered = async (
  { recovery, specs }: WorkerRequests['dumpRecovered'],
  context: WorkerContext,
): Promise<BackupPart[]> => {
  const { settings, restic } = context
  const { project } = settings
  // The archive begins before the first nightly backup does.
  await prepareRepository(context)
  const series = (await findBackupJob(context))?.series ?? 'none'
  const tags = toTags({ project, series, id: randomBytes(4).toString('hex') })
  const [name, services, file] = [
    nameScratchCopy(project, 'restore'),
    [recovery.service],
    `${recovery.service}.dump`,
  ]
  const parts: BackupPart[] = []
  await loadScratchCopy(
    { name, services, parts: [], recovery, specs },
    settings,
    createScratchActions(context),
    async () => {
      const dump = readDump(recovery.service, {
        ...context,
        settings: { ...settings, project: name },
      })
      const { snapshot, bytes } = await restic.store(
        file,
        tags,
        withProgress(dump, `${file}: read`, context),
      )
      parts.push({ type: 'dump', services, file, snapshot, bytes })
    },
  )
  return parts
}
