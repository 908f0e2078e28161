// The steps of a restore: prove it while the site runs, stop the writers, save the present data, replace it,
// migrate, and start. After a failure, it puts the saved data back.

import { uniq } from 'es-toolkit'
import { allEnded } from '../../../lib/async.ts'
import { CommandError, formatHint } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn, warnInLines } from '../../../lib/terminal/screen.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { OperationContext } from '../../context.ts'
import type { RestoredProject } from '../../volumes/archives/plan-restore.ts'
import { type BackupIndex, DUMP_GAP, describeGaps } from '../backup-catalog.ts'
import type { BackupWorker } from '../open-worker.ts'
import { listLoadable, nameScratchCopy } from '../scratch/scratch-copy.ts'
import type { SaveRequest, StoredBackup } from '../worker-protocol.ts'
import {
  type BackupRestorePlan,
  locatePaths,
  planBackupRestore,
  type RestoredCluster,
} from './plan-backup-restore.ts'
import { type Outage, planOutage } from './plan-outage.ts'

/** `remove`, `create` and `deploy` take the project's services, and the others the names of an `Outage`. */
export type RestoreActions = {
  worker: BackupWorker
  observe(): Promise<RestoredCluster>
  /** Those that are deployed, and that the Compose file can create again. */
  remove(services: readonly string[]): Promise<void>
  /** From the Compose file, without starting them. `asDeployed`: it builds and pulls nothing. */
  create(services: readonly string[], options?: { asDeployed: boolean }): Promise<void>
  deploy(services: readonly string[]): Promise<void>
  stop(services: readonly string[]): Promise<void>
  start(running: readonly string[]): Promise<void>
  /** Starts only the replicas of `services` and of what those need, and waits until they are ready. */
  startFor(services: readonly string[], running: readonly string[]): Promise<void>
  migrate(jobs: readonly string[]): Promise<void>
}

export type Restore = {
  index: BackupIndex
  service: string | undefined
  settings: Pick<BackupSettings, 'project' | 'commands'>
  project: RestoredProject
  /** False on new servers, where there is nothing to protect. */
  hasData: boolean
  /** The deployed users and keepers of its replicated volumes. They are removed while those are replaced. */
  replicatedBy?: readonly string[]
  discardCurrent?: boolean | undefined
  skipRehearsal?: boolean | undefined
  /** The command that restores a backup in the same way. */
  toCommand(id: string): string
  context: Pick<OperationContext, 'err' | 'signal'>
}

type Progress = { undo?: StoredBackup | undefined; isChanged?: true }

export const runRestore = async (restore: Restore, actions: RestoreActions): Promise<void> => {
  const { index, service, settings } = restore
  const look = async () => {
    const cluster = await actions.observe()
    const plan = planBackupRestore(index, service, settings, cluster)
    return { cluster, plan }
  }
  const { plan: first } = await look()
  // One whose files are replaced may be unable to start on its present ones.
  const idle = first.started.filter((name) => !first.withFiles.includes(name))
  if (restore.hasData) await actions.deploy(idle)
  await prove(await look(), restore, actions)

  // That may have taken hours.
  const { plan, cluster } = await look()
  const planned = planOutage(plan, service === undefined, settings, cluster)
  const outage = { ...planned, running: uniq([...planned.running, ...(index.stopped ?? [])]) }
  const progress: Progress = {}
  try {
    await actions.stop(outage.writers)
    await replaceData(plan, outage, restore, actions, progress)
    await actions.startFor(outage.migrations, outage.running)
    await actions.migrate(outage.migrations)
  } catch (error) {
    throw await recover(error, outage, progress, restore, actions)
  }
  await actions.start(outage.running)
}

/** What can be saved before any service is created or started. */
const listPresent = ({
  sets,
  paths,
  dumped,
  database,
  created,
  started,
}: BackupRestorePlan): SaveRequest => ({
  sets,
  paths: paths.flatMap(({ path, services }) =>
    services.some((name) => !created.includes(name)) ? path : [],
  ),
  dumps: dumped.filter((name) => !started.includes(name)),
  ...(database && { database }),
})

/** Does all that the restore will do, but to a scratch copy: it saves the present data, and loads the backup over that. */
const prove = async (
  { plan, cluster }: { plan: BackupRestorePlan; cluster: RestoredCluster },
  { settings, hasData, discardCurrent, skipRehearsal, context }: Restore,
  { worker }: RestoreActions,
): Promise<void> => {
  const present = listPresent(plan)
  locatePaths(
    plan.paths.filter(({ path }) => present.paths.includes(path)),
    cluster,
  )
  const loadable = hasData && !skipRehearsal ? listLoadable(plan.dumps, settings) : []
  const services = loadable.filter((name) => cluster.deployed.some((each) => each.name === name))
  // An import changes nothing until all has arrived, so volumes are read twice only to spare an outage in vain.
  const files = [...(hasData && plan.volumes ? [plan.volumes] : []), ...plan.paths]
  const unloaded = plan.dumps.filter((part) => !services.includes(part.services[0] ?? ''))
  const trialWords =
    services.length > 0
      ? 'the present data into a scratch copy, and the backup over it'
      : `reading the backup${discardCurrent ? '' : ', and saving the present data'}`
  if (hasData) context.err.line(`first a trial while the site runs: ${trialWords}`)
  // One downloads, and the other uploads.
  const [, trial] = await allEnded([
    worker('verify', { parts: [...files, ...unloaded] }),
    hasData && !discardCurrent ? save({ ...present, isTrial: true }, worker) : undefined,
  ])
  if (services.length === 0) return
  const parts = [...(trial?.parts ?? []), ...files, ...plan.dumps]
  await worker('copy', {
    name: nameScratchCopy(settings.project, 'restore'),
    services,
    parts,
  }).catch((cause: unknown) => {
    throw new CommandError('failed', 'the restore has failed its rehearsal', {
      cause,
      hint: 'nothing was replaced; to try it on the present data all the same, add --skip-rehearsal',
    })
  })
}

/** A replaced volume stays on its host anyway, but a folder or a database is overwritten. */
const save = async (
  request: SaveRequest,
  worker: BackupWorker,
): Promise<StoredBackup | undefined> => {
  const { sets, paths, dumps, into } = request
  if (sets.length + paths.length + dumps.length === 0) return into
  const refusal = (message: string, cause?: unknown): CommandError =>
    new CommandError('failed', message, {
      cause,
      hint: 'to restore all the same, add --discard-current',
    })
  const stored = await worker('store', request).catch((cause: unknown) => {
    throw refusal('cannot save the present data', cause)
  })
  const unsaved = stored.missing.filter(({ what }) => what === DUMP_GAP || paths.includes(what))
  if (unsaved.length > 0) throw refusal(`cannot save ${describeGaps(unsaved)}`)
  return stored
}

/** All that is saved goes into one backup. A service that is created or started may have data from before a `down`. */
const replaceData = async (
  plan: BackupRestorePlan,
  outage: Outage,
  { project, hasData, discardCurrent, replicatedBy = [], toCommand, context }: Restore,
  actions: RestoreActions,
  progress: Progress,
): Promise<void> => {
  const { worker } = actions
  const { volumes, sets, paths, dumps, database, created, started } = plan
  const saveMore = async (request: Partial<SaveRequest>): Promise<void> => {
    if (discardCurrent) return
    const into = progress.undo
    progress.undo = await save(
      { sets: [], paths: [], dumps: [], ...request, into, stopped: outage.running },
      worker,
    )
    const id = progress.undo?.id
    if (hasData && id && !into?.id)
      context.err.line(`to return to the present data later: ${toCommand(id)}`)
  }
  const present = listPresent(plan)
  await saveMore(present)
  await actions.stop(outage.databases)
  // A deployed service would tie its volumes to the removed host that had its folder.
  const replicators = volumes ? replicatedBy : []
  if (replicators.length > 0) progress.isChanged = true
  await actions.remove([...created, ...replicators])
  if (volumes) {
    progress.isChanged = true
    const services = sets.flatMap((set) => set.services)
    await worker('importVolumes', {
      part: volumes,
      name: project.name,
      as: project.name,
      services,
      project,
    })
    // A service that had lost its volume has started on the new one.
    await actions.stop(outage.writers)
  }
  if (replicators.length > 0) await actions.create(replicators, { asDeployed: true })
  await actions.create(created.filter((name) => !replicators.includes(name)))
  const located = locatePaths(paths, await actions.observe())
  await saveMore({ paths: paths.flatMap(({ path }) => (present.paths.includes(path) ? [] : path)) })
  if (paths.length > 0) {
    progress.isChanged = true
    await worker('replace', { paths: located, dumps: [] })
  }
  await actions.startFor(outage.databases, outage.running)
  await actions.deploy(started)
  await saveMore({ dumps: started, ...(database && { database }) })
  if (dumps.length > 0) {
    progress.isChanged = true
    await worker('replace', { paths: [], dumps })
  }
}

/** Starts the services again only on the data that they had. Returns the error to throw. */
const recover = async (
  error: unknown,
  outage: Outage,
  { undo, isChanged }: Progress,
  restore: Restore,
  actions: RestoreActions,
): Promise<CommandError> => {
  const { settings, context, toCommand } = restore
  const fail = (state: string): CommandError => {
    const advice = error instanceof CommandError && error.hint ? [formatHint(error.hint)] : []
    // The error of an interrupt is not printed.
    if (context.signal.aborted) warnInLines(context.err, state.replace('\n', '\n  '))
    return new CommandError('failed', describeError(error), { hint: [state, ...advice].join('\n') })
  }
  const putBack = async (): Promise<void> => {
    context.signal.throwIfAborted()
    if (isChanged) {
      if (!undo?.id || undo.missing.length > 0 || !restore.hasData) throw error
      warn(context.err, `${describeError(error)}; putting the present data back`)
      const plan = planBackupRestore(undo, undefined, settings, await actions.observe())
      await actions.stop(outage.writers)
      await replaceData(plan, outage, { ...restore, discardCurrent: true }, actions, {})
    }
    await actions.start(outage.running)
  }
  try {
    await putBack()
    return fail('the services run on the data that they had')
  } catch (second) {
    if (second !== error && !context.signal.aborted) warn(context.err, describeError(second))
    const stopped = `${outage.writers.join(', ') || 'no service'} may be stopped`
    if (!isChanged) return fail(`nothing was replaced, but ${stopped}; an up starts them`)
    const next =
      undo?.id && restore.hasData
        ? `to return to the earlier data, and start them: ${toCommand(undo.id)} --discard-current`
        : 'repeat the command, and then run up'
    return fail(
      `the restore is unfinished, so the data may be a mix of old and new, and ${stopped}\n${next}`,
    )
  }
}
