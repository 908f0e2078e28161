// Saves the present data of a restore's services, and replaces it: volumes, then mounted paths, then dumps.
import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { removeServices } from '../down/remove-services.ts'
import type { UpOptions } from '../up/options.ts'
import { upProject } from '../up/up-project.ts'
import { describeGaps } from './backup-catalog.ts'
import type { RestoreScope } from './choose-backup.ts'
import type { BackupWorker } from './open-worker.ts'
import { type BackupRestorePlan, locatePaths } from './plan-backup-restore.ts'

export type BackupRestoreRequest = RestoreScope & { discardCurrent?: boolean }

export type Restore = BackupRestoreRequest & {
  project: LoadedProject
  host: HostClient
  worker: BackupWorker
  plan: BackupRestorePlan
  context: OperationContext
}

export const listDeployed = async (host: HostClient, project: string): Promise<ServiceView[]> =>
  (await host.services()).filter((each) => each.project === project && each.name !== BACKUP_SERVICE)

/** Calls `onChange` before it replaces anything, with the command that undoes that. */
export const replaceAll = async (
  restore: Restore,
  onChange: (undo: string | undefined) => void,
): Promise<void> => {
  const { project, service, host, worker, plan, context } = restore
  const { volumes, paths, dumps, created, started } = plan
  const absent = [...created, ...started]
  const id = await saveCurrent(
    restore,
    plan.services.filter((name) => !absent.includes(name)),
  )
  const undo = id && `${commandPrefix(context)} backup restore --from ${id}`
  if (undo) context.err.line(`to return to the present data later: ${undo}`)
  // A deployed service would stay bound to the removed host that had its folder.
  const stranded = (await listDeployed(host, project.name)).flatMap(({ name }) =>
    created.includes(name) && Object.hasOwn(project.services, name) ? name : [],
  )
  const progress = createProgress(context.err)
  await removeServices(project.name, stranded, { host, progress, context }).finally(progress.done)
  if (volumes) {
    onChange(undo)
    // The import needs only their constraints.
    const services = Object.entries(project.services).map(([name, { deploy }]) => [
      name,
      { deploy },
    ])
    await worker('importVolumes', {
      part: volumes,
      name: `${project.name}/${service ?? ''}`,
      project: {
        name: project.name,
        services: Object.fromEntries(services),
        volumes: project.volumes ?? {},
      },
    })
  }
  if (paths.length + dumps.length === 0) return
  const deploy = async (names: readonly string[], options: Partial<UpOptions>): Promise<void> => {
    const services = names.filter((name) => Object.hasOwn(project.services, name))
    if (services.length > 0)
      await upProject(project, { services, rerunsJobs: false, ...options }, context, async () => {})
  }
  await deploy(created, { start: false, deps: false, allowNewFolders: true })
  await deploy(started, { recreate: false })
  const located = locatePaths(paths, await listDeployed(host, project.name), await host.hosts())
  // They may have data from before a `down`.
  await saveCurrent(restore, absent, { hasVolumes: false })
  onChange(undo)
  await worker('replace', { paths: located, dumps })
}

/** A replaced volume stays on its host anyway. A folder or a database is overwritten. Resolves to the backup's id. */
const saveCurrent = async (
  { discardCurrent, worker, plan, context }: Restore,
  services: readonly string[],
  { hasVolumes = true } = {},
): Promise<string | undefined> => {
  if (discardCurrent || services.length === 0) return undefined
  const refusal = (message: string, cause?: unknown): CommandError =>
    new CommandError('failed', message, {
      cause,
      hint: 'to restore all the same, add --discard-current',
    })
  const { id, missing } = await worker('save', { services, hasVolumes }).catch((error: unknown) => {
    throw refusal('cannot save the present data', error)
  })
  const overwritten = [...plan.paths, ...plan.dumps].flatMap((part) => part.services)
  const unsaved = missing.filter((gap) => gap.services.some((name) => overwritten.includes(name)))
  if (unsaved.length > 0) throw refusal(`cannot save ${describeGaps(unsaved)}`)
  if (id) context.err.line(`saved the present data of ${services.join(', ')} as backup ${id}`)
  return id
}
