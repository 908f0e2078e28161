import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { formatStep } from '../../lib/steps.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { formatAge } from '../../spec/units.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { formatCommit, formatRelease } from '../../views/text/release-id.ts'
import type { OperationContext } from '../context.ts'
import { warnOfAbsentHosts } from '../project/outcome.ts'
import { assertSameProject } from '../project/same-project.ts'
import { confirm } from '../streams/confirm.ts'
import { describeCaller } from './deploy-source.ts'
import { planUndo, type UndoPlan } from './plan-undo.ts'
import { assertFilesExist, listUnrestoredFiles } from './release-files.ts'
import { assertImageExists } from './release-image.ts'
import { formatImage } from './release-names.ts'
import { awaitRollback, listOldSecrets } from './roll-back-services.ts'

type UndoOptions = {
  file?: LoadedProject | undefined
  deploy?: string | undefined
  yes?: boolean | undefined
}

/**
 * Resolves to the services that the deploy updated, once they are ready in their earlier versions.
 * A repetition finds nothing left to change, and only waits.
 */
export const undoDeploy = async (
  project: string,
  { deploy, yes, file }: UndoOptions,
  host: HostClient,
  context: OperationContext,
): Promise<ServiceView[]> => {
  const cluster = await host.hosts()
  const services = (await host.services()).filter((each) => each.project === project)
  if (services.length === 0) throw new CommandError('not-found', `${project} is not deployed`)
  assertSameProject(
    file,
    services.map(({ name }) => name),
  )
  const { releases, deploys = [] } = await host.get('/v1/releases', { project })
  const plan = planUndo({ project, deploys, releases, services }, deploy, commandPrefix(context))
  for (const { release } of plan.returns) {
    await assertImageExists(host, release)
    await assertFilesExist({ host, cluster }, release)
  }
  printPlan(plan, context)
  if (plan.returns.length > 0 && !yes && !(await confirm('Roll back?', context))) {
    throw new CommandError('failed', 'nothing was rolled back', {
      hint: `to confirm: ${commandPrefix(context)} rollback -p ${project} --deploy ${plan.deploy.name} --yes`,
    })
  }
  const reverted = await revert(plan, host, context)
  warnOfAbsentHosts(cluster.hosts, context.err)
  return reverted
}

const RESTORING_THE_REST = {
  text: 'to restore those too, deploy the earlier commit, which also runs its jobs, sets its standby copies and removes the services that it lacks',
  command: 'serfnode up --build --remove-orphans',
}

const printPlan = ({ deploy, returns, back, kept }: UndoPlan, context: OperationContext): void => {
  const { err } = context
  const { name, project, time, user, git } = deploy
  const origin = [
    `${formatAge(Date.now() - Date.parse(time))} ago`,
    user && `by ${user}`,
    git && `commit ${formatCommit(git)}`,
  ]
  const subject = `deploy ${name} of ${project} (${origin.filter(Boolean).join(', ')})`
  const lines = [
    returns.length > 0
      ? `undoing ${subject}:`
      : `${subject} is undone already; for an earlier one: --deploy`,
    ...returns.map(
      ({ service, release }) =>
        `  ${service.name}: from ${formatRelease(service)} back to ${release.name}, image ${formatImage(release.image)}`,
    ),
    ...back.map((service) => `  ${service.name}: is back already, in ${formatRelease(service)}`),
    ...(kept.length > 0
      ? [
          'not undone:',
          ...kept.map((line) => `  ${line}`),
          formatStep(RESTORING_THE_REST, commandPrefix(context)),
        ]
      : []),
    'data and the protection of volumes stay as they are',
  ]
  for (const line of lines) err.line(line)
  for (const { release } of returns) {
    const secrets = listOldSecrets(release.service, release.restore?.old_secrets)
    for (const warning of [...secrets, ...listUnrestoredFiles(release)]) warn(err, warning)
  }
}

const revert = (
  { deploy, returns, back }: UndoPlan,
  host: HostClient,
  context: OperationContext,
): Promise<ServiceView[]> => {
  const states = host.follow(`/v1/projects/${deploy.project}/revert`, {
    services: returns.map(({ service, release }) => ({
      service: service.name,
      release: release.id,
      from: service.version,
    })),
    ...describeCaller(context),
  })
  const versions = new Map([
    ...returns.map(({ release }) => [release.service, release.version] as const),
    ...back.map(({ name, version }) => [name, version] as const),
  ])
  return awaitRollback(states, deploy.project, versions, { host, context })
}
