import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { recordPlannedChange } from '../../lib/terminal/resource-change.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { warnOfMisplacement } from '../../operations/project/outcome.ts'
import {
  warnOfSkippedCommand,
  withPlaceholderSecrets,
} from '../../operations/project/skipped-env-command.ts'
import {
  describePlan,
  listPlanNotes,
  listPlannedChanges,
} from '../../operations/up/describe-changes.ts'
import type { UpOptions } from '../../operations/up/request.ts'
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
  const { changes: plan } = (await agreeOnPlan(withPlaceholderSecrets(project), options, context))
    .plan
  if (!plan) throw new CommandError('conflict', 'the node of this host cannot do a dry run')
  if (options.json) out.line(JSON.stringify(plan, null, 2))
  else for (const line of describePlan(plan)) out.line(printable(line))
  if (!options.json && !err.hidesProgress) for (const line of listPlanNotes(plan)) err.line(line)
  for (const change of listPlannedChanges(plan)) recordPlannedChange(err, change)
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
