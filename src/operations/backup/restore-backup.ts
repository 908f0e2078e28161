// `backup restore`: chooses a backup, asks, checks that it can be read, and replaces the data while its writers are stopped.
import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { startHost } from '../hosts/host-node.ts'
import { assertNoProblems, openReplicaControl } from '../lifecycle/replica-control.ts'
import { isJob, type ReplicaTarget, targetName } from '../lifecycle/replica-target.ts'
import { startReplicas } from '../lifecycle/start-replicas.ts'
import { stopReplicas } from '../lifecycle/stop-replicas.ts'
import { assertSameProject } from '../project/same-project.ts'
import type { Consent } from '../streams/confirm.ts'
import { describeGaps } from './backup-catalog.ts'
import { chooseBackup, describeBackup } from './choose-backup.ts'
import { openWorker, requireBackupSettings } from './open-worker.ts'
import { type BackupRestorePlan, planBackupRestore } from './plan-backup-restore.ts'
import {
  type BackupRestoreRequest,
  listDeployed,
  type Restore,
  replaceAll,
} from './restore-steps.ts'

export const restoreBackup = async (
  project: LoadedProject,
  request: BackupRestoreRequest,
  consent: Consent,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  const { service } = request
  const settings = await requireBackupSettings(project)
  const host: HostClient = (await findHost(context)) ?? (await startHost(context))
  const worker = await openWorker(settings, host, context)
  const backup = chooseBackup(await worker('list', {}), request)
  const index = await worker('index', { backup })
  const { hosts, volumes = [] } = await awaitCluster(host)
  const deployed = await listDeployed(host, project.name)
  const names = deployed.map(({ name }) => name)
  assertSameProject(project, names)
  const plan = planBackupRestore(index, service, settings, { deployed, hosts })
  const gaps = index.missing.filter(
    (gap) => service === undefined || gap.services.includes(service),
  )
  if (gaps.length > 0) warn(err, printable(`the backup lacks ${describeGaps(gaps)}`))
  if (deployed.length > 0 || volumes.some((each) => each.project === project.name))
    await consent(describeConsequence(plan, describeBackup(backup), request))
  err.line(printable(`restoring ${plan.items.join(', ')} from ${describeBackup(backup)}`))

  // An import changes nothing until all has arrived. So volumes are read twice only to spare services a stop in vain.
  const hasOutage = plan.stopped.length > 0
  const parts = [...plan.paths, ...plan.dumps, ...(hasOutage && plan.volumes ? [plan.volumes] : [])]
  if (parts.length > 0) await worker('verify', { parts })
  await whileStopped({ ...request, project, host, worker, plan, context })
  const isServing =
    plan.created.length === 0 &&
    Object.keys(project.services).every((name) => names.includes(name)) &&
    deployed.every(({ state }) => state !== 'stopped')
  const lacking =
    gaps.length > 0
      ? `, but not all data of ${[...new Set(gaps.flatMap((gap) => gap.services))].join(', ')}`
      : ''
  const next = isServing ? '' : `; start its services with: ${commandPrefix(context)} up`
  err.line(printable(`restored ${plan.items.join(', ')}${lacking}${next}`))
}

const describeConsequence = (
  { items, stopped }: BackupRestorePlan,
  backup: string,
  { discardCurrent }: BackupRestoreRequest,
): string =>
  [
    `these will be replaced by ${backup}: ${items.join(', ')}`,
    stopped.length > 0 && `${stopped.join(', ')} will be stopped meanwhile`,
    discardCurrent
      ? 'of the present data, only that in volumes is kept'
      : 'the present data is saved first',
  ]
    .filter(Boolean)
    .join('; ')

/** After a failure, the services start again only if their data is still as it was. */
const whileStopped = async (restore: Restore): Promise<void> => {
  const { host, project, plan, context } = restore
  const findReplicas = async (isWanted: (target: ReplicaTarget) => boolean) => {
    const control = await openReplicaControl(host, context)
    return { control, targets: (await control.targets({ project: project.name })).filter(isWanted) }
  }
  const running = await findReplicas(
    (target) =>
      plan.stopped.includes(target.service) &&
      !isJob(target) &&
      target.engine !== undefined &&
      !['stopped', 'succeeded'].includes(target.view?.status?.state ?? 'stopped'),
  )
  const startAgain = async (): Promise<void> => {
    const names = running.targets.map(targetName)
    const { control, targets } = await findReplicas((each) => names.includes(targetName(each)))
    assertNoProblems(await startReplicas(control, targets))
  }
  const progress: { isChanged?: true; undo?: string | undefined } = {}
  try {
    // A last standby copy would only prolong the outage, since each volume is replaced or in use again soon.
    assertNoProblems(await stopReplicas(running.control, running.targets, { skipsCopies: true }))
    await replaceAll(restore, (undo) => Object.assign(progress, { isChanged: true, undo }))
  } catch (error) {
    const start = `${commandPrefix(context)} start`
    const choices = `repeat the command${progress.undo ? `, or return to the earlier data with: ${progress.undo}` : ''}`
    if (progress.isChanged)
      warn(
        context.err,
        `the restore is unfinished, so the data may be a mix of old and new\n  first ${choices}\n  only then start what is stopped: ${start}`,
      )
    else if (!context.signal.aborted) await startAgain()
    else if (running.targets.length > 0)
      warn(context.err, `nothing was replaced; start the stopped services with: ${start}`)
    throw error
  }
  await startAgain()
}
