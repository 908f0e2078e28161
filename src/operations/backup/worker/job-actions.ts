// What a run of the job does to the cluster and to the repository.
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { BACKUP_SERVICE } from '../../../spec/service/backup.ts'
import type { JobView } from '../../../views/policy-views.ts'
import { listBackups } from '../backup-catalog.ts'
import { readDeployedSpecs, selectSpecs } from '../deployed-specs.ts'
import { loadScratchCopy } from '../scratch/scratch-copy.ts'
import { readContents } from './database-contents.ts'
import { readWindows, runInPrimary } from './read-archives.ts'
import { applyRetention, prepareRepository } from './repository.ts'
import type { JobActions } from './scheduled-backup.ts'
import { createScratchActions } from './scratch-actions.ts'
import { storeBackup } from './store-backup.ts'
import { readIndex, verifyParts } from './verify-parts.ts'
import type { WorkerContext } from './worker-context.ts'

export const findBackupJob = async (context: WorkerContext): Promise<JobView['backup']> =>
  (await (await requireHost(context)).hosts()).jobs?.find(
    ({ project, service }) => project === context.settings.project && service === BACKUP_SERVICE,
  )?.backup

export const createJobActions = (context: WorkerContext): JobActions => {
  const { settings, restic } = context
  return {
    observe: async () => ({
      job: await findBackupJob(context),
      specs: selectSpecs(await readDeployedSpecs(await requireHost(context)), settings.project),
    }),
    prepare: () => prepareRepository(context),
    store: (series) => storeBackup({ series }, context),
    readParts: async (id) => {
      const backup = listBackups(await restic.list({ skipsUnreadable: true })).find(
        (each) => each.id === id,
      )
      if (!backup) throw new CommandError('failed', `the repository has lost the new backup ${id}`)
      return (await readIndex(restic, backup.snapshot)).parts
    },
    verify: (parts) => verifyParts(parts, context),
    loadCopy: (request, inspect) =>
      loadScratchCopy(request, settings, createScratchActions(context), inspect),
    readContents: (project, service, spec) =>
      readContents(service, spec, { ...context, settings: { ...settings, project } }),
    takeBase: async (service) => {
      const note = await runInPrimary(service, ['archive-base'], context.settings.timeout, context)
      context.err.line(`took a base backup of ${service}${note && `; ${note}`}`)
    },
    readWindows: (service) => readWindows(service, context),
    note: async (file, tags) => void (await restic.store(file, tags, [Buffer.from(`${file}\n`)])),
    applyRetention: (id, series) => applyRetention(id, series, context),
  }
}
