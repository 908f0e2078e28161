import type { HostClient } from '../../connect/api/host-client.ts'
import type { ProjectProgress } from '../../connect/api/routes.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { formatRelease } from '../../views/text/release-id.ts'
import type { OperationContext } from '../context.ts'
import { followProject } from '../project/follow-project.ts'
import { findStopFailure, guardReleases } from '../project/guard-releases.ts'
import { readServiceFailure, warnOfAbsentHosts } from '../project/outcome.ts'
import { startScaling } from '../project/scale-project.ts'
import { confirm } from '../streams/confirm.ts'
import { describeCaller } from './deploy-source.ts'
import { findBegunRollbacks, planRollback, type RollbackPlan } from './plan-rollback.ts'
import { assertFilesExist, listUnrestoredFiles } from './release-files.ts'
import { assertImageExists } from './release-image.ts'

type RollbackOptions = { to?: string | undefined; yes?: boolean | undefined }

/** `start` gives the states of the project, from when the host has stored the rollback. */
type PreparedRollback = RollbackPlan & { start(): AsyncIterable<ProjectProgress> }

/** Checks all services before it changes one. Rolls them back in turn, and yields each when it is ready. */
export async function* rollBackServices(
  services: readonly ServiceView[],
  { to, yes }: RollbackOptions,
  host: HostClient,
  context: OperationContext,
): AsyncGenerator<ServiceView> {
  const begun = to === undefined ? findBegunRollbacks(services) : []
  const remaining = services.filter((service) => !begun.includes(service))
  const rollbacks = await prepareRollbacks(remaining, to, host, context)
  await confirmOldSecrets(rollbacks, yes, context)
  const awaitOne = (states: AsyncIterable<ProjectProgress>, name: string, version: string) =>
    awaitRollback(states, name, new Map([[name, version]]), { host, context })
  for (const { project, name, image, version } of begun) {
    context.err.line(
      `continuing the earlier rollback of ${name} to ${image}; for another release: --to`,
    )
    // This changes nothing, whereas even an empty `up` would accept the project's restored volumes.
    yield* await awaitOne(startScaling(host, project, {}), name, version)
  }
  for (const { service, target, start } of rollbacks) {
    if (target) {
      const { image, version, release } = target
      const where = formatRelease({ version, release_name: release?.name })
      context.err.line(`rolling back ${service.name} to ${image}, ${where}`)
      for (const warning of release ? listUnrestoredFiles(release) : []) warn(context.err, warning)
    }
    yield* await awaitOne(start(), service.name, target?.version ?? '')
  }
  warnOfAbsentHosts((await host.hosts()).hosts, context.err)
}

/** Changes nothing. Throws CommandError if a release or its image is gone. */
export const prepareRollbacks = async (
  services: readonly ServiceView[],
  to: string | undefined,
  host: HostClient,
  context: Pick<OperationContext, 'env'>,
): Promise<PreparedRollback[]> => {
  const cluster = await host.hosts()
  const { releases } = await host.get('/v1/releases')
  const plans = services.map((service) => planRollback(service, releases, to))
  for (const release of plans.flatMap(({ target }) => target?.release ?? [])) {
    await assertImageExists(host, release)
    await assertFilesExist({ host, cluster }, release)
  }
  return plans.map((plan, index) => {
    const { service, target } = plan
    const body = {
      service: service.name,
      version: target?.version,
      ...(to !== undefined && { release: target?.release?.id }),
      ...describeCaller(context),
      queue: services.slice(index + 1).map(serviceKeyOf),
    }
    return { ...plan, start: () => host.follow(`/v1/projects/${service.project}/rollback`, body) }
  })
}

export const listOldSecrets = (service: string, names: readonly string[] = []): string[] =>
  names.length > 0 ? [`this brings back old values in ${service}: ${names.join(', ')}`] : []

/** Without a terminal it only warns, so that scripts go on. */
const confirmOldSecrets = async (
  plans: readonly RollbackPlan[],
  yes: boolean | undefined,
  context: OperationContext,
): Promise<void> => {
  const warnings = plans.flatMap(({ service, target }) =>
    listOldSecrets(service.name, target?.oldSecrets),
  )
  for (const warning of warnings) warn(context.err, warning)
  if (warnings.length === 0 || yes || (await confirm('Roll back?', context)) !== false) return
  throw new CommandError('failed', 'nothing was rolled back', {
    hint: [
      {
        text: 'for the old image with the current secrets, name it in the file and run',
        command: 'serfnode up',
      },
    ],
  })
}

/** After Ctrl-C it does not advise to repeat the command, which would undo a finished rollback. */
export const followRollback = (
  states: AsyncIterable<ProjectProgress>,
  subject: string,
  context: OperationContext,
): Promise<readonly ServiceView[]> => {
  const afterInterrupt = `the hosts go on rolling back ${subject}; before another rollback, see: ${commandPrefix(context)} history`
  return followProject(states, createProgress(context.err), context, afterInterrupt)
}

/** Resolves to the services in `versions`, once they run in those. */
export const awaitRollback = async (
  states: AsyncIterable<ProjectProgress>,
  subject: string,
  versions: Map<string, string>,
  { host, context }: { host: HostClient; context: OperationContext },
): Promise<ServiceView[]> => {
  const command = commandPrefix(context)
  const guarded = guardReleases(states, [...versions.keys()], versions, command)
  const services = await followRollback(guarded, subject, context)
  const results = services.filter(({ name }) => versions.has(name))
  const advice = results
    .filter(({ name, version, is_blocked }) => is_blocked && version === versions.get(name))
    .map(({ name }) => `the hosts finish the rollback of ${name} by themselves once that is fixed`)
  const failure =
    (await readServiceFailure({ host, context }, results, versions, advice)) ??
    findStopFailure(results, command)
  if (failure) throw failure
  return results
}
