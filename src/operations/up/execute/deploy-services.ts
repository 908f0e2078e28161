// The second half of executing a plan: stores the specs, and waits for the services.

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { localRegistryLogins } from '../../../connect/engine/connect.ts'
import type { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { OperationContext } from '../../context.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import { lendLogins } from '../../images/lend-logins.ts'
import { findStopFailure } from '../../project/guard-releases.ts'
import {
  readServiceFailure,
  warnOfAbsentHosts,
  warnOfCrashLoops,
  warnOfDependencies,
  warnOfMisplacement,
} from '../../project/outcome.ts'
import { describeDeploySource } from '../../releases/deploy-source.ts'
import {
  adviseAfterRollback,
  adviseOfNewerData,
  adviseOfWaiting,
  summarizeUp,
} from '../../releases/up-summary.ts'
import { type ApplyOptions, applySpecs } from './apply-specs.ts'
import type { PreparedUp } from './prepare-hosts.ts'
import { describeProtectionChanges } from './protection-changes.ts'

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
  const { takeOverProject } = await import('../../take-over/take-over-project.ts')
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
