import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { localRegistryLogins } from '../../connect/engine/connect.ts'
import type { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { trackChanges } from '../changes/track-changes.ts'
import type { OperationContext } from '../context.ts'
import { removeServices, type ServiceDeps } from '../down/remove-services.ts'
import { reportRisks } from '../hosts/report-risks.ts'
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
import { describeDeploySource } from '../releases/deploy-source.ts'
import type { CheckedUrl } from '../routes/check-urls.ts'
import { confirmUrls, printUrls } from '../routes/confirm-urls.ts'
import { type ApplyOptions, applySpecs, describeUnfinishedUp } from './apply-specs.ts'
import { removeExitedOneOffs } from './orphans.ts'
import { disownAnonymousVolumes } from './renew-volumes.ts'
import { sendMounts, toStoredSpecs } from './specs.ts'
import {
  adviseAfterRollback,
  adviseOfNewerData,
  adviseOfWaiting,
  describeProtectionChanges,
  summarizeUp,
} from './summary.ts'
import type { UpPlan } from './up-project.ts'

/** It is called before the closing report of risks. */
export type ShowResult = (services: ServiceView[], urls: readonly CheckedUrl[]) => Promise<void>

export const executePlan = async (
  confirmed: ConfirmedUp,
  context: OperationContext,
  showResult: ShowResult = async (_services, urls) => printUrls(urls, context),
): Promise<void> => {
  const prepared = await prepareHosts(confirmed, context)
  const canFailOver = prepared.cluster.hosts.length > 1 && prepared.options.start !== false
  const { services, urls } = await deployAndConfirm(prepared, canFailOver, context)
  await showResult(services, urls)
  if (canFailOver) await reportRisks(prepared.host, context)
}

/** Once the hosts have stored the specs, Ctrl-C does not cancel the deploy, so this prints that it continues. */
const deployAndConfirm = async (
  prepared: PreparedUp,
  canFailOver: boolean,
  context: OperationContext,
): Promise<{ services: ServiceView[]; urls: readonly CheckedUrl[] }> => {
  const { project, options } = prepared
  let afterInterrupt: string | undefined
  try {
    const { services, failure, summary } = await deployServices(prepared, options, context, () => {
      afterInterrupt = describeUnfinishedUp(project.name)
    })
    if (!context.err.hidesProgress) for (const line of summary) context.err.line(printable(line))
    if (failure) throw failure
    afterInterrupt = `${project.name} is deployed, and the hosts finish the rest by themselves; see: ${commandPrefix(context)} ps`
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

// The first half of executing a plan: all that comes before the specs are stored.

export type ConfirmedUp = { plan: UpPlan; host: HostClient }

export type PreparedUp = UpPlan & {
  host: HostClient
  /** The project's services, if nothing that takes time has happened since they were read. */
  current: readonly ServiceView[] | undefined
  recordChanges(): Promise<void>
}

/** Sends the mounted files, and removes what is in the way of the new containers. */
export const prepareHosts = async (
  { plan, host }: ConfirmedUp,
  context: OperationContext,
): Promise<PreparedUp> => {
  const { project, options, cluster, mounts, removed, renewal } = plan
  const progress = createProgress(context.err)
  const deps = { host, progress, context, timeoutS: options.timeout }
  // A path whose copy fails is mounted without one, with a warning. Nothing else departs from the plan.
  const mountPlans = await sendMounts(project, mounts, {
    ...deps,
    engines: toHostEngines(host, cluster),
  })
  const isAsPlanned = mountPlans.every((each) => mounts.plans.includes(each))
  const specs = isAsPlanned ? plan.specs : toStoredSpecs(plan.specSources, mountPlans)
  const configured = (plan.changes?.services ?? []).flatMap(({ name, action }) =>
    action === 'configure' ? name : [],
  )
  const tracked = { name: project.name, host, deployed: Object.keys(specs), configured }
  const recordChanges = await trackChanges(tracked, context)
  // Orphans go first: a renamed service needs the ports and volumes of its old name.
  if (options.removeOrphans) await removeExitedOneOffs(project.name, host)
  await removeServices(project.name, removed, deps)
  if (options.renewAnonVolumes) await disownAnonymousVolumes(project.name, renewal, deps)
  progress.done()
  const hasSent = mounts.steps.length > 0 || mounts.plans.some(({ copyFrom }) => copyFrom)
  const isStale = hasSent || removed.length > 0 || options.renewAnonVolumes || options.oneOff
  return { ...plan, specs, host, current: isStale ? undefined : plan.deployed, recordChanges }
}

// The second half of executing a plan: stores the specs, and waits for the services.

/** The requested services as they ended up, and the error if one of them did not get ready. */
export type UpResult = {
  services: ServiceView[]
  failure: CommandError | undefined
  /** What was deployed, in lines for the user. */
  summary: readonly string[]
}

/**
 * A take-over that fails or is interrupted rejects, once Compose has the project back. For any other
 * `up`, `onCommitted` is called when the hosts would go on without this command.
 */
export const deployServices = async (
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
  prepared: PreparedUp,
  options: ApplyOptions,
  context: OperationContext,
  onStored?: () => void,
): Promise<UpResult> => {
  const { project, host, cluster, specs, settings, current } = prepared
  const deps = { host, progress: createProgress(context.err), context }
  await lendLogins(Object.values(specs), localRegistryLogins(context.env), prepared)
  const request = {
    ...options,
    current,
    settings,
    source: describeDeploySource(prepared, context),
    onStored: () => {
      onStored?.()
      return reportProtection(prepared, deps)
    },
  }
  const { services, released, versions } = await applySpecs(project.name, specs, request, deps)
  await prepared.recordChanges()
  const requestedVersions = new Map([
    ...Object.entries(specs).map(([name, { version }]) => [name, version] as const),
    ...versions,
  ])
  const finished = released && { released, services, specs }
  const requested = services.filter(({ name }) => requestedVersions.has(name))
  const command = commandPrefix(context)
  warnOfDependencies(requested, services, context.err, command)
  warnOfMisplacement(requested, context.err)
  warnOfCrashLoops(requested, context.err, command)
  const advice = finished && [
    ...adviseAfterRollback(finished, command),
    ...adviseOfNewerData(finished, command),
    ...adviseOfWaiting(finished),
  ]
  const failure =
    (await readServiceFailure(deps, services, requestedVersions, advice)) ??
    findStopFailure(options.start === false ? [] : requested, command)
  if (!failure && released?.some(({ number }) => number > 1))
    warnOfAbsentHosts(cluster.hosts, context.err)
  return { services: requested, failure, summary: finished ? summarizeUp(finished) : [] }
}

const reportProtection = async (
  { specs, cluster }: PreparedUp,
  { host, progress, context }: ServiceDeps,
): Promise<void> => {
  const previous = cluster.custody?.protections ?? []
  if (previous.length === 0 && !Object.values(specs).some(({ standby }) => standby)) return
  const { protections = [] } = (await host.hosts()).custody ?? {}
  const volumes = Object.values(specs).flatMap(({ placement }) => placement.volumes)
  progress.done()
  for (const line of describeProtectionChanges(volumes, previous, protections))
    context.err.line(printable(line))
}
