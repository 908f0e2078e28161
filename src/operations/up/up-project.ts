// What `up`, `create`, `compose scale` and the dependencies of `run` share: `prepareUp` builds what
// the cluster is to store, and `applyUp` stores it and waits.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { localRegistryLogins } from '../../connect/engine/connect.ts'
import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import type { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import type { UrlView } from '../../views/ingress-view.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { trackChanges } from '../changes/track-changes.ts'
import type { OperationContext } from '../context.ts'
import type { ServiceDeps } from '../down/remove-services.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { ensureHostNode } from '../hosts/host-node.ts'
import { describeOutdatedHosts } from '../hosts/host-versions.ts'
import { reportRisks } from '../hosts/report-risks.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { lendLogins } from '../images/lend-logins.ts'
import { reportInterrupt } from '../project/follow-project.ts'
import { findStopFailure } from '../project/guard-releases.ts'
import {
  readServiceFailure,
  warnOfAbsentHosts,
  warnOfCrashLoops,
  warnOfDependencies,
  warnOfMisplacement,
} from '../project/outcome.ts'
import { selectServices } from '../project/select-services.ts'
import { readGitState } from '../releases/git-state.ts'
import { type DeploySource, describeDeploySource } from '../releases/read-releases.ts'
import { adviseAfterRollback, adviseOfWaiting, summarizeUp } from '../releases/up-summary.ts'
import type { Specs } from './adjust-specs.ts'
import { announcePlan } from './announce-plan.ts'
import { type ApplyOptions, applySpecs, describeUnfinishedUp } from './execute/apply-specs.ts'
import { confirmUrls, printUrls } from './execute/confirm-urls.ts'
import { describeProtectionChanges } from './execute/protection-changes.ts'
import { disownAnonymousVolumes } from './guards/renew-volumes.ts'
import { listStandbyWarnings } from './guards/standby-warnings.ts'
import { resolveUp } from './observe/observe-up.ts'
import type { UpOptions } from './options.ts'
import { createOrphanRemover, findOrphans } from './orphans.ts'
import type { SpecConverter } from './service-specs.ts'

export type PreparedUp = {
  project: LoadedProject
  host: HostClient
  /** As it was before this command. */
  cluster: PlacementView
  specs: Specs
  settings: Partial<ProjectSettings>
  /** For further services of the project. */
  convert: SpecConverter
  orphans: ReturnType<typeof createOrphanRemover>
  /** The project's services, if they have just been read. Empty if it has no replicas. */
  current: readonly ServiceView[] | undefined
  /** Whether Docker Compose has the project until `applyUp`. */
  takesOver: boolean
  source: DeploySource
  recordChanges(): Promise<void>
}

/** The requested services as they ended up, and the error if one of them did not get ready. */
export type UpResult = {
  services: ServiceView[]
  failure: CommandError | undefined
  /** What was deployed, in lines for the user. */
  summary: readonly string[]
}

/**
 * Brings the selected services to the state that the file describes, and returns them. `showResult`
 * comes before the closing report of risks.
 */
export const upProject = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
  showResult?: (services: ServiceView[], urls: readonly UrlView[]) => Promise<void>,
): Promise<ServiceView[]> => {
  const prepared = await prepareUp(project, selectUpServices(project, options), options, context)
  const canFailOver = prepared.cluster.hosts.length > 1 && options.start !== false
  const { services, urls } = await deployAndConfirm(prepared, canFailOver, options, context)
  if (showResult) await showResult(services, urls)
  else printUrls(urls, context)
  if (canFailOver) await reportRisks(prepared.host, context)
  return services
}

/** Once the hosts have stored the specs, Ctrl-C does not cancel the deploy, so this prints that it continues. */
const deployAndConfirm = async (
  prepared: PreparedUp,
  canFailOver: boolean,
  options: UpOptions,
  context: OperationContext,
): Promise<{ services: ServiceView[]; urls: readonly UrlView[] }> => {
  const [{ name }, serfnode] = [prepared.project, commandPrefix(context)]
  let afterInterrupt: string | undefined
  try {
    const { services, failure, summary } = await applyUp(prepared, options, context, () => {
      afterInterrupt = describeUnfinishedUp(name)
    })
    if (!context.err.hidesProgress) for (const line of summary) context.err.line(printable(line))
    if (failure) throw failure
    afterInterrupt = `${name} is deployed, and the hosts finish the rest by themselves; see: ${serfnode} ps`
    if (canFailOver && services.some(({ mounts }) => mounts?.some(({ copy }) => copy))) {
      const { awaitCopies } = await import('../mounts/await-copies.ts')
      await awaitCopies(services, prepared, context)
    }
    return { services, urls: await confirmUrls(prepared, options, context) }
  } catch (error) {
    reportInterrupt(afterInterrupt, context)
    throw error
  }
}

export const selectUpServices = (project: LoadedProject, { services, deps }: UpOptions): string[] =>
  selectServices(project, services, { withDependencies: deps !== false })

/** Starts the host's node, gets the images, and removes what is in the way of the new containers. */
export const prepareUp = async (
  project: LoadedProject,
  selected: readonly string[],
  options: UpOptions,
  context: OperationContext,
): Promise<PreparedUp> => {
  // Read now, because the user may edit or commit during a long build.
  const git = readGitState(project.source.directory, context)
  const progress = createProgress(context.err)
  const resolved = await resolveUp(project, selected, options, context, {
    docker: context.docker,
    connect: (docker, listed) => connect(docker, listed, context, progress),
    progress,
  })
  const { host, cluster, specs, settings, convert, renewable, containers, takenOver } = resolved
  const deps = { host, progress, context, timeoutS: options.timeout }
  const deployed = await announcePlan(project, resolved, options, deps)
  const orphans = createOrphanRemover(project, options, deps)
  const tracked = { name: project.name, host, specs, recreate: options.recreate }
  const recordChanges = await trackChanges(tracked, context)
  // Orphans go first: a renamed service needs the ports and volumes of its old name.
  await orphans.removeKnown(containers, deployed)
  if (!deployed) await announcePlan(project, resolved, options, deps)
  if (options.renewAnonVolumes) await disownAnonymousVolumes(project.name, renewable, deps)
  progress.done()
  const hasReplicas = cluster.replicas.some((replica) => replica.project === project.name)
  // A question, a removal or a build for `run` takes time.
  const isFresh =
    findOrphans(project, deployed ?? []).length === 0 &&
    !options.renewAnonVolumes &&
    !options.oneOff
  const fresh = isFresh ? deployed : undefined
  const takesOver = takenOver !== undefined
  return {
    project,
    host,
    cluster,
    specs,
    settings,
    convert,
    orphans,
    current: hasReplicas ? fresh : [],
    takesOver,
    source: describeDeploySource(cluster, { git: await git, removed: orphans.removed }, context),
    recordChanges,
  }
}

/** Starts or upgrades the host's node if need be. */
const connect = async (
  docker: Docker,
  containers: ContainerSummary[],
  context: OperationContext,
  progress: Progress,
): Promise<ClusterConnection> => {
  const node = await ensureHostNode(docker, context, progress, containers)
  const host = createHostClient(docker, node.Id, context.signal)
  const cluster = await awaitCluster(host)
  const outdated = describeOutdatedHosts(cluster.hosts, commandPrefix(context))
  if (outdated) {
    progress.done()
    warn(context.err, printable(outdated))
  }
  return { host, cluster }
}

const reportProtection = async (
  specs: Specs,
  before: PlacementView,
  { host, progress, context }: ServiceDeps,
): Promise<void> => {
  const [all, previous] = [Object.values(specs), before.custody?.protections ?? []]
  if (previous.length === 0 && !all.some(({ standby }) => standby)) return
  const { protections = [] } = (await host.hosts()).custody ?? {}
  const volumes = all.flatMap(({ placement }) => placement.volumes)
  progress.done()
  for (const line of describeProtectionChanges(volumes, previous, protections))
    context.err.line(printable(line))
}

/**
 * A take-over that fails or is interrupted rejects, once Compose has the project back. For any other
 * `up`, `onCommitted` is called when the hosts would go on without this command.
 */
export const applyUp = async (
  prepared: PreparedUp,
  options: ApplyOptions,
  context: OperationContext,
  onCommitted?: () => void,
): Promise<UpResult> => {
  if (!prepared.takesOver) return storeAndAwait(prepared, options, context, onCommitted)
  const { takeOverProject } = await import('../take-over/take-over-project.ts')
  const deploy = async (signal: AbortSignal, onStored: () => void): Promise<UpResult> => {
    const result = await storeAndAwait(prepared, options, { ...context, signal }, onStored)
    if (result.failure) throw result.failure
    return result
  }
  return takeOverProject({ ...prepared, project: prepared.project.name }, deploy, context)
}

const storeAndAwait = async (
  { project, host, cluster, specs, settings, orphans, current, source, recordChanges }: PreparedUp,
  options: ApplyOptions,
  context: OperationContext,
  onStored?: () => void,
): Promise<UpResult> => {
  const progress = createProgress(context.err)
  const deps = { host, progress, context }
  await lendLogins(Object.values(specs), localRegistryLogins(context.env), { host, cluster })
  const request = {
    ...options,
    current,
    settings,
    onStored: () => {
      onStored?.()
      return reportProtection(specs, cluster, deps)
    },
    source,
  }
  const { services, released, versions } = await applySpecs(project.name, specs, request, deps)
  await orphans.removeAmong(services)
  await recordChanges()
  const requestedVersions = new Map([
    ...Object.entries(specs).map(([name, { version }]) => [name, version] as const),
    ...versions,
  ])
  const finished = released && { released, services, specs }
  const requested = services.filter(({ name }) => requestedVersions.has(name))
  warnOfDependencies(requested, context.err)
  warnOfMisplacement(requested, context.err)
  warnOfCrashLoops(requested, context.err)
  for (const warning of listStandbyWarnings(specs, cluster.hosts))
    warn(context.err, printable(warning))
  const command = commandPrefix(context)
  const advice = finished && [
    ...adviseAfterRollback(finished, command),
    ...adviseOfWaiting(finished),
  ]
  const failure =
    (await readServiceFailure(deps, services, requestedVersions, advice)) ??
    findStopFailure(options.start === false ? [] : requested, command)
  if (!failure && released?.some(({ number }) => number > 1))
    warnOfAbsentHosts(cluster.hosts, context.err)
  return { services: requested, failure, summary: finished ? summarizeUp(finished) : [] }
}
