// `backup restore`: reads the backup, stops the writers, saves what is there, and replaces it.
import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { startHost } from '../hosts/host-node.ts'
import { assertNoProblems, openReplicaControl } from '../lifecycle/replica-control.ts'
import { isJob, isRunning, type ReplicaTarget, targetName } from '../lifecycle/replica-target.ts'
import { startReplicas } from '../lifecycle/start-replicas.ts'
import { stopReplicas } from '../lifecycle/stop-replicas.ts'
import { assertSameProject } from '../project/same-project.ts'
import type { Consent } from '../streams/confirm.ts'
import { upProject } from '../up/up-project.ts'
import { describeGaps } from './backup-catalog.ts'
import { chooseBackup, describeBackup, type RestoreScope } from './choose-backup.ts'
import { type BackupWorker, openWorker, requireBackupSettings } from './open-worker.ts'
import { type BackupRestorePlan, locatePaths, planBackupRestore } from './plan-backup-restore.ts'

export type BackupRestoreRequest = RestoreScope & { discardCurrent?: boolean }

type Restore = BackupRestoreRequest & {
  project: LoadedProject
  host: HostClient
  worker: BackupWorker
  plan: BackupRestorePlan
  context: OperationContext
}

export const restoreBackup = async (
  project: LoadedProject,
  request: BackupRestoreRequest,
  consent: Consent,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  const settings = await requireBackupSettings(project)
  const host = (await findHost(context)) ?? (await startHost(context))
  const worker = await openWorker(settings, host, context)
  const backup = chooseBackup(await worker('list', {}), request)
  const index = await worker('index', { backup })
  const { volumes = [] } = await awaitCluster(host)
  const deployed = await listServices({ host, project })
  assertSameProject(
    project,
    deployed.map(({ name }) => name),
  )
  const plan = planBackupRestore(index, request.service, settings, deployed)
  const gaps = index.missing.filter(({ services }) =>
    services.includes(request.service ?? services[0] ?? ''),
  )
  if (gaps.length > 0) warn(err, printable(`the backup lacks ${describeGaps(gaps)}`))
  if (deployed.length > 0 || volumes.some((each) => each.project === project.name))
    await consent(describeConsequence(plan, describeBackup(backup), request))
  err.line(printable(`restoring ${plan.items.join(', ')} from ${describeBackup(backup)}`))

  const restore = { ...request, project, host, worker, plan, context }
  // Volumes need no such check: an import changes nothing until all of it has arrived.
  if (plan.paths.length + plan.dumps.length > 0)
    await worker('verify', { parts: [...plan.paths, ...plan.dumps] })
  await whileStopped(restore, deployed)
  const isServing =
    deployed.length > 0 && (await listServices(restore)).every(({ state }) => state !== 'stopped')
  const isWhole = Object.keys(project.services).every((name) =>
    deployed.some((each) => each.name === name),
  )
  const next = isServing && isWhole ? '' : `; start its services with: ${commandPrefix(context)} up`
  err.line(printable(`${request.service ?? project.name} is restored${next}`))
}

const listServices = async ({
  host,
  project,
}: Pick<Restore, 'host' | 'project'>): Promise<ServiceView[]> =>
  (await host.services()).filter(
    (each) => each.project === project.name && each.name !== BACKUP_SERVICE,
  )

const describeConsequence = (
  { items, stopped }: BackupRestorePlan,
  backup: string,
  { discardCurrent }: BackupRestoreRequest,
): string =>
  [
    `${items.join(', ')} will be replaced by ${backup}`,
    stopped.length > 0 && `${stopped.join(', ')} will be stopped meanwhile`,
    discardCurrent
      ? 'of the present data, only that in volumes is kept'
      : 'the present data is saved first',
  ]
    .filter(Boolean)
    .join('; ')

/** After a failure, the services start again only if their data is still as it was. */
const whileStopped = async (restore: Restore, deployed: readonly ServiceView[]): Promise<void> => {
  const { host, project, plan, context } = restore
  const findReplicas = async (isWanted: (target: ReplicaTarget) => boolean) => {
    const control = await openReplicaControl(host, context)
    return { control, targets: (await control.targets({ project: project.name })).filter(isWanted) }
  }
  const before = await findReplicas(
    (target) =>
      plan.stopped.includes(target.service) &&
      !isJob(target) &&
      !isStoppedByUser(target) &&
      target.engine !== undefined,
  )
  const startAgain = async (): Promise<void> => {
    const names = before.targets.map(targetName)
    const { control, targets } = await findReplicas((target) => names.includes(targetName(target)))
    assertNoProblems(
      await startReplicas(
        control,
        targets.filter((target) => !isRunning(target)),
      ),
    )
  }
  let isChanged = false
  try {
    assertNoProblems(await stopReplicas(before.control, before.targets))
    await replaceData(restore, deployed, () => {
      isChanged = true
    })
  } catch (error) {
    if (!isChanged && !context.signal.aborted) await startAgain()
    else if (before.targets.length > 0) {
      const state = isChanged ? 'the restore is unfinished' : 'nothing was replaced'
      warn(
        context.err,
        `${state}, and services are stopped; repeat the command, or start them with: ${commandPrefix(context)} start`,
      )
    }
    throw error
  }
  await startAgain()
}

const isStoppedByUser = ({ view }: ReplicaTarget): boolean => view?.status?.state === 'stopped'

const replaceData = async (
  restore: Restore,
  deployed: readonly ServiceView[],
  onChange: () => void,
): Promise<void> => {
  const { project, service, host, worker, plan, context } = restore
  const { volumes, paths, dumps } = plan
  const dumped = dumps.flatMap(({ services }) => services)
  const isPresent = (name: string): boolean =>
    deployed.some((each) => each.name === name && (each.ready > 0 || !dumped.includes(name)))
  await saveCurrent(restore, plan.services.filter(isPresent))
  if (volumes) {
    onChange()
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
  // Only a deployed service has a place for its folder, and only a running one can take a dump.
  const withPaths = paths.flatMap(({ services }) => services)
  const deploy = async (names: readonly string[], start: boolean): Promise<void> => {
    const services = [...new Set(names)].filter(
      (name) => !isPresent(name) && Object.hasOwn(project.services, name),
    )
    if (services.length > 0)
      await upProject(
        project,
        { services, start, recreate: false, rerunsJobs: false },
        context,
        async () => {},
      )
  }
  await deploy(withPaths, false)
  await deploy(dumped, true)
  if (paths.length + dumps.length === 0) return
  const located = locatePaths(paths, await listServices(restore), await host.hosts())
  // They may have data from before a `down`.
  await saveCurrent(
    restore,
    [...withPaths, ...dumped].filter((name) => !isPresent(name)),
  )
  onChange()
  await worker('replace', { paths: located, dumps })
}

/** A replaced volume stays on its host anyway. A folder or a database is overwritten. */
const saveCurrent = async (
  { discardCurrent, worker, plan, context }: Restore,
  services: readonly string[],
): Promise<void> => {
  if (discardCurrent || services.length === 0) return
  const refusal = (message: string, cause?: unknown): CommandError =>
    new CommandError('failed', message, {
      cause,
      hint: 'to restore all the same, add --discard-current',
    })
  const { id, missing } = await worker('save', { services }).catch((error: unknown) => {
    throw refusal('cannot save the present data', error)
  })
  const overwritten = [...plan.paths, ...plan.dumps].flatMap((part) => part.services)
  const unsaved = missing.filter((gap) => gap.services.some((name) => overwritten.includes(name)))
  if (unsaved.length > 0) throw refusal(`cannot save ${describeGaps(unsaved)}`)
  if (id)
    context.err.line(
      `the present data is saved; to return to it: ${commandPrefix(context)} backup restore --from ${id}`,
    )
}
