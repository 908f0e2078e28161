import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { recordPlannedChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { planUp, type UpPlan } from '../../operations/dry-run/plan-up.ts'
import { listPlannedChanges } from '../../operations/dry-run/planned-changes.ts'
import type { ServicePlan } from '../../operations/dry-run/service-plans.ts'
import { warnOfMisplacement } from '../../operations/project/outcome.ts'
import type { UpOptions } from '../../operations/up/options.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { CommandContext } from '../command.ts'

const IMAGE_VERBS = { pull: 'pull', build: 'build', 'pull-or-build': 'pull or else build' }

/** Prints what `up` would do. Throws CommandError if it would refuse, or find no host for a replica. */
export const printUpPlan = async (
  project: LoadedProject,
  options: UpOptions & { json?: boolean | undefined },
  context: CommandContext,
): Promise<void> => {
  const { out, err } = context
  const plan = await planUp(project, options, context)
  if (options.json) out.line(JSON.stringify(plan, null, 2))
  else for (const line of describePlan(plan)) out.line(printable(line))
  for (const change of listPlannedChanges(plan)) recordPlannedChange(err, change)
  if (plan.starts_node)
    warn(
      err,
      'this host has no node yet, so subnets, placement and the ports of programs are unchecked',
    )
  if (plan.take_over && !options.takeOver)
    warn(err, 'up asks before a take-over; without a terminal it needs --take-over')
  warnOfMisplacement(plan.services, err)
  const problems = plan.services.flatMap(({ name, problem }) =>
    problem === undefined ? [] : `${name} would not run: ${problem}`,
  )
  if (problems.length > 0) throw new CommandError('failed', problems.join('\n'))
}

/** One line for each change, in the order in which `up` makes them. */
export const describePlan = (plan: UpPlan): string[] => {
  const { project, starts_node, images, networks, volumes, services, orphans } = plan
  const changes = [
    ...(starts_node ? ['start the node of this host'] : []),
    ...images.map(({ image, action }) => `${IMAGE_VERBS[action]} image ${image}`),
    ...orphans.flatMap(({ name, is_removed }) => (is_removed ? `remove ${name}` : [])),
    ...(plan.take_over ?? []).flatMap(({ container, volumes }) => [
      `take over ${container} from Docker Compose`,
      ...volumes.map((name) => `keep its volume ${name}`),
    ]),
    ...networks.map((name) => `create network ${name}`),
    ...volumes.map((name) => `create volume ${name}`),
    ...services.flatMap(describeService),
  ]
  const kept = orphans.filter(({ is_removed }) => !is_removed).map(({ name }) => name)
  return [
    ...(changes.length > 0
      ? changes.map((each) => `would ${each}`)
      : [`${project} would not change`]),
    ...(kept.length > 0
      ? [`no longer in the file: ${kept.join(', ')}; to remove: --remove-orphans`]
      : []),
  ]
}

const describeService = (service: ServicePlan): string[] => {
  const { name, action, release, changes, replicas, runs, restarts_with, awaits_image } = service
  const settings = changes.join(', ')
  const lines = [
    action === 'create' &&
      `create ${name}${replicas.to === 1 ? '' : ` with ${replicas.to} replicas`}`,
    action === 'update' &&
      `update ${name} to release ${release}: ${settings || 'recreated'}${awaits_image ? ', and its image if that changes' : ''}`,
    action === 'configure' && `change ${name} without replacing its containers: ${settings}`,
    awaits_image && action !== 'update' && `update ${name} if its image changes`,
    action !== 'create' &&
      replicas.from !== replicas.to &&
      `scale ${name} from ${replicas.from} to ${replicas.to}`,
    service.starts && `start ${name}`,
    restarts_with && `restart ${name}, because ${restarts_with.join(', ')} would be replaced`,
    runs && `run the job ${name}`,
  ]
  return lines.filter((line) => typeof line === 'string')
}
