import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { StreamingContext } from '../context.ts'
import { describeServiceState, followProject } from '../project/follow-project.ts'
import { findServiceFailure } from '../project/outcome.ts'
import { confirm } from '../streams/confirm.ts'
import { planRollback, type RollbackPlan } from './plan-rollback.ts'
import { describeCaller, keepsReleases, readReleases, requireHistory } from './read-releases.ts'
import { assertImageExists } from './release-image.ts'

type RollbackOptions = { to?: string | undefined; yes?: boolean | undefined }

/** Checks all services before it changes one, and then rolls them back in turn. */
export const rollBackServices = async (
  services: readonly ServiceView[],
  { to, yes }: RollbackOptions,
  host: HostClient,
  context: StreamingContext,
): Promise<void> => {
  const cluster = await host.hosts()
  if (to !== undefined) requireHistory(cluster, 'keeps no history')
  const history = keepsReleases(cluster) ? await readReleases(host) : undefined
  const plans = services.map((service) => planRollback(service, history ?? [], to))
  for (const { target } of plans) if (target?.release) await assertImageExists(host, target.release)
  await confirmOldSecrets(plans, yes, context)
  for (const plan of plans) {
    const release = to === undefined ? undefined : plan.target?.release?.id
    await rollBack(plan, history && { release, ...describeCaller(context) }, host, context)
  }
}

/** Without a terminal it only warns, so that scripts go on. */
const confirmOldSecrets = async (
  plans: readonly RollbackPlan[],
  yes: boolean | undefined,
  context: StreamingContext,
): Promise<void> => {
  const warnings = plans.flatMap(({ service, target }) =>
    target?.oldSecrets.length
      ? `this brings back old values in ${service.name}: ${target.oldSecrets.join(', ')}`
      : [],
  )
  for (const warning of warnings) warn(context.err, printable(warning))
  if (warnings.length === 0 || yes || (await confirm('Roll back?', context)) !== false) return
  throw new CommandError('failed', 'nothing was rolled back', {
    hint: 'for the old image with the current secrets, name it in the file and run: serfnode up',
  })
}

/** `fields` are those of the request that an older node would refuse. */
const rollBack = async (
  { service: { project, name }, target }: RollbackPlan,
  fields: object | undefined,
  host: HostClient,
  context: StreamingContext,
): Promise<void> => {
  if (target) {
    const { image, version, release } = target
    const where = release ? `release ${release.name}` : `version ${version.slice(0, 6)}`
    context.err.line(printable(`rolling back ${name} to ${image}, ${where}`))
  }
  const body = { service: name, version: target?.version, ...fields }
  const states = host.follow(`/v1/projects/${project}/rollback`, body)
  const services = await followProject(states, createProgress(context.err), context)
  const results = services.filter((view) => view.name === name)
  const failure = findServiceFailure(results, new Map([[name, target?.version ?? '']]))
  if (failure) throw failure
  for (const view of results) context.out.line(`${view.name}  ${describeServiceState(view)}`)
}
