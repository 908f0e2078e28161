// `backup restore`: chooses a backup, refuses what cannot work, asks, and says what has happened.

import { uniq } from 'es-toolkit'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { formatAdvice } from '../../../lib/steps.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listProjectMounts } from '../../../spec/compose/project-paths.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import type { OperationContext } from '../../context.ts'
import { findOrStartHost } from '../../hosts/host-node.ts'
import { assertSameProject } from '../../project/same-project.ts'
import type { Consent } from '../../streams/confirm.ts'
import { runSteps } from '../../up/step.ts'
import { agreeOnPlan } from '../../up/up-project.ts'
import { requireCopies } from '../../volumes/replicated/retire-copies.ts'
import { type BackupPart, describeGaps } from '../backup-catalog.ts'
import { selectSpecs } from '../deployed-specs.ts'
import {
  type BackupWorker,
  endIdleWorkers,
  type IdleWorkers,
  openWorker,
  refuseOldWorker,
  requireBackupSettings,
} from '../open-worker.ts'
import { chooseBackup, describeBackup, type RestoreScope, toDatabaseFlag } from './choose-backup.ts'
import { hasLeftData } from './left-data.ts'
import { refuseDatabaseFlag, selectDatabase } from './one-database.ts'
import { planBackupRestore, renameVolumes } from './plan-backup-restore.ts'
import { planOutage } from './plan-outage.ts'
import { AS_DEPLOYED, createRestoreActions } from './restore-actions.ts'
import {
  describeConsequence,
  hasOutsideData,
  listOverwrittenPaths,
  listReplicators,
  refuseChangedUsers,
  refuseOtherProject,
  refuseUnmountedPaths,
} from './restore-guards.ts'
import {
  addLaterCommits,
  chooseTime,
  type RestoreSource,
  recoverDump,
  refuseTimeFlags,
} from './restore-source.ts'
import { type RestoreActions, runRestore } from './restore-steps.ts'

export type BackupRestoreRequest = RestoreScope & {
  /** The same files as the project that gets the data. */
  as?: LoadedProject | undefined
  discardCurrent?: boolean | undefined
  skipRehearsal?: boolean | undefined
}

/** `source` and `actions` have the workers of the backup's project, and of the one that gets its data. */
export type OpenedRestore = {
  settings: BackupSettings
  source: BackupWorker
  actions: RestoreActions
  hasLeftData(paths: readonly string[]): Promise<boolean>
  /** Builds the images and sends the files that these services of the Compose file need. */
  makeSpecs(services: readonly string[], options?: typeof AS_DEPLOYED): Promise<Specs>
  close(): Promise<void>
}

export const openRestore = async (
  original: LoadedProject,
  { as: project = original, ...scope }: BackupRestoreRequest,
  context: OperationContext,
): Promise<OpenedRestore> => {
  const settings = await requireBackupSettings(original)
  refuseDatabaseFlag(scope, settings)
  refuseTimeFlags(scope, settings)
  const host = await findOrStartHost(context)
  await refuseOldWorker(host, 'this restore')
  const idle: IdleWorkers = new Map()
  const source = await openWorker(settings, host, context, idle)
  const worker =
    project === original
      ? source
      : await openWorker({ ...settings, project: project.name }, host, context, idle)
  // A scratch copy has a volume of its own in place of one with a fixed name.
  const volumes = Object.fromEntries(
    Object.entries(project.volumes ?? {}).filter(
      ([, { name }]) => project === original || name.startsWith(`${project.name}_`),
    ),
  )
  const quiet = { ...context, err: { ...context.err, hidesProgress: true } }
  return {
    settings,
    source,
    close: () => endIdleWorkers(idle, context.signal),
    actions: createRestoreActions(project, host, worker, context),
    hasLeftData: (paths) => hasLeftData({ ...project, volumes }, paths, context),
    makeSpecs: async (services, extra) => {
      const options = {
        ...extra,
        services: [...services],
        rerunsJobs: false,
        allowNewVolumes: true,
      }
      const plan = await agreeOnPlan(project, options, quiet)
      await runSteps(plan, context, 'deploy')
      return plan.state.specs
    },
  }
}

const chooseSource = async (
  original: LoadedProject,
  request: BackupRestoreRequest,
  { source, actions }: OpenedRestore,
): Promise<RestoreSource> => {
  const { at, from, as } = request
  if (at !== undefined) return chooseTime({ ...request, at }, source)
  // A snapshot that cannot be read may be the newest.
  const listing = { skipsUnreadable: from !== undefined }
  // What a restore into another project has replaced is a backup of that project.
  const undos = as && from ? await actions.worker('list', listing) : []
  const backup = chooseBackup([...(await source('list', listing)), ...undos], request)
  const stored = await selectDatabase(await source('index', { backup }), request, source)
  const index =
    as && !undos.includes(backup) ? renameVolumes(stored, original.name, as.name) : stored
  return { backup, index, words: describeBackup(backup), recoveries: [] }
}

export const restoreBackup = async (
  original: LoadedProject,
  request: BackupRestoreRequest,
  opened: OpenedRestore,
  consent: Consent,
  context: Pick<OperationContext, 'err' | 'signal' | 'engine'>,
): Promise<void> => {
  const { err } = context
  const { service, as, flags = [] } = request
  const { source, actions } = opened
  const project = as ?? original
  const settings = { ...opened.settings, project: project.name }
  const prefix = commandPrefix(context)
  const chosen = await chooseSource(original, request, opened)
  const { index, backup } = chosen
  const cluster = await actions.observe()
  const names = cluster.deployed.map(({ name }) => name)
  assertSameProject(project, names)
  const plan = planBackupRestore(index, service, settings, cluster)
  refuseDatabaseFlag({ service: plan.dumped[0], database: plan.database }, settings)
  const outage = planOutage(plan, service === undefined, settings, cluster)
  const isCopy = as !== undefined && names.length === 0
  // A scratch copy has volumes in place of folders.
  const paths = isCopy ? [] : listOverwrittenPaths(plan, listProjectMounts(project))
  const isElsewhere = !isCopy && plan.dumped.some((name) => hasOutsideData(name, project, settings))
  const hasData = names.length > 0 || isElsewhere || (await opened.hasLeftData(paths))
  if (as) refuseOtherProject(original.name, plan, outage, settings, { isCopy, hasData })
  if (!isCopy) refuseUnmountedPaths(plan, listProjectMounts(project))
  const volumes = plan.sets.flatMap((set) => set.volumes)
  const copies = requireCopies(cluster, volumes)
  const replicatedBy = listReplicators(project, copies).filter((name) => names.includes(name))
  const users = replicatedBy.filter((name) => Object.hasOwn(project.services, name))
  // Without any copy, `up` refuses to make their specs.
  if (users.length > 0 && copies.some(({ state }) => state !== 'lost'))
    refuseChangedUsers(
      users,
      selectSpecs(cluster.specs, project.name),
      await opened.makeSpecs(users, AS_DEPLOYED),
    )
  const gaps = index.missing.filter(
    (gap) => service === undefined || gap.services.includes(service),
  )
  if (gaps.length > 0) warn(err, `the backup lacks ${describeGaps(gaps)}`)
  const archived = as ? [] : plan.dumped.filter((name) => settings.archived?.includes(name))
  const later = { services: archived, scope: request, isOnNewServers: !hasData }
  const { warnings, ...origin } = await addLaterCommits(chosen, later, source)
  const { words, recoveries } = origin
  for (const advice of warnings) warn(err, formatAdvice(advice, prefix))
  if (backup?.has_failed_rehearsal)
    warn(err, 'the backup has failed its rehearsal, and may lack data')
  if (hasData)
    await consent(
      describeConsequence(plan, outage, words, {
        ...request,
        project: project.name,
      }),
    )
  const items = `${plan.items.join(', ')}${as ? ` as ${as.name}` : ''}`
  err.line(`restoring ${items} from ${words}`)

  const services = [...plan.withFiles, ...plan.dumped].filter((name) =>
    Object.hasOwn(project.services, name),
  )
  const copied = isCopy ? services : recoveries.map((each) => each.service)
  const specs = copied.every((name) => cluster.specs.has(`${original.name}/${name}`))
    ? undefined
    : await opened.makeSpecs(copied)
  // A copy of a whole database keeps the recovered files, and needs no dump.
  const recovery = isCopy && !plan.database ? recoveries[0] : undefined
  const parts: BackupPart[] = [plan.volumes ?? [], plan.paths].flat()
  for (const dump of recovery ? [] : plan.dumps)
    parts.push(...(await recoverDump(dump, origin, request, source, specs)))
  if (isCopy) {
    const copy = { name: as.name, services, parts, specs, isKept: true }
    await source('copy', { ...copy, ...(recovery && { recovery }) })
  } else {
    const scope = plan.database ? [...plan.dumped, ...toDatabaseFlag(plan.database)] : []
    const toCommand = (id: string): string =>
      [prefix, 'backup restore', ...scope, ...flags, '--from', id].join(' ')
    await runRestore(
      {
        ...request,
        service,
        index: { ...index, parts },
        settings,
        project: toRestoredProject(project),
        hasData,
        replicatedBy,
        toCommand,
        context,
      },
      actions,
    )
  }
  const lacking =
    gaps.length > 0
      ? `, but not all data of ${uniq(gaps.flatMap((gap) => gap.services)).join(', ')}`
      : ''
  const { deployed } = await actions.observe()
  const isServing = Object.keys(project.services).every((name) =>
    deployed.some((each) => each.name === name && each.state !== 'stopped'),
  )
  const next = isCopy
    ? `; look at it with: ${prefix} exec ${as.name}/${services.at(-1)} sh; delete it with: ${prefix} down -v -p ${as.name}`
    : as || isServing
      ? ''
      : `; start its services with: ${[prefix, 'up', ...flags].join(' ')}`
  err.line(`restored ${items}${lacking}${next}`)
}

/** An import needs only the constraints of the services. */
const toRestoredProject = ({ name, services, volumes = {} }: LoadedProject) => ({
  name,
  volumes,
  services: Object.fromEntries(
    Object.entries(services).map(([each, { deploy }]) => [each, { deploy }]),
  ),
})
