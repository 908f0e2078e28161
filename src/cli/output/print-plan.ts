import { uniqBy } from 'es-toolkit'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { recordPlannedChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { warnOfMisplacement } from '../../operations/project/outcome.ts'
import {
  warnOfSkippedCommand,
  withPlaceholderSecrets,
} from '../../operations/project/skipped-env-command.ts'
import { describeUnchanged } from '../../operations/up/describe-changes.ts'
import type { UpOptions } from '../../operations/up/request.ts'
import { formatChange } from '../../operations/up/step.ts'
import { agreeOnPlan } from '../../operations/up/up-project.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { CommandContext } from '../command.ts'

/** Prints what `up` would do. Throws CommandError if it would refuse, or find no host for a replica. */
export const printUpPlan = async (
  project: LoadedProject,
  options: UpOptions & { json?: boolean | undefined },
  context: CommandContext,
): Promise<void> => {
  const { out, err } = context
  warnOfSkippedCommand(project, context, 'whatever uses its variables is shown as changed')
  const { report: plan, changes } = await agreeOnPlan(
    withPlaceholderSecrets(project),
    options,
    context,
  )
  if (options.json) out.print(JSON.stringify(plan, null, 2))
  else {
    for (const change of changes) out.line(`would ${formatChange(change)}`)
    if (changes.length === 0) out.line(`${plan.project} would not change`)
    const kept = plan.orphans.flatMap(({ name, is_removed }) => (is_removed ? [] : name))
    if (kept.length > 0)
      out.line(`no longer in the file: ${kept.join(', ')}; to remove: --remove-orphans`)
    if (!err.hidesProgress) for (const line of describeUnchanged(plan)) err.print(line)
  }
  // They name services, since the plan does not tell which of their containers are affected.
  const events = changes.flatMap(({ event }) => event ?? [])
  for (const event of uniqBy(events, ({ kind, name }) => `${kind} ${name}`))
    recordPlannedChange(err, event)
  if (plan.starts_node)
    warn(
      err,
      'this host has no node yet, so subnets, placement and the ports of programs are unchecked',
    )
  if (plan.take_over && !options.takeOver)
    warn(err, 'up asks before a take-over; without a terminal it needs --take-over')
  warnOfMisplacement(plan.services, err)
  const problems = plan.services.flatMap(({ name, problem, steps }) =>
    problem === undefined
      ? []
      : formatAdvice({ text: `${name} would not run: ${problem}`, steps }, commandPrefix(context)),
  )
  if (problems.length > 0) throw new CommandError('failed', problems.join('\n'))
}
