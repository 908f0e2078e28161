import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { removeReplicas } from '../../../operations/lifecycle/remove-replicas.ts'
import { assertNoProblems, withoutProblems } from '../../../operations/lifecycle/replica-control.ts'
import { isAtRest } from '../../../operations/lifecycle/replica-target.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { stopReplicas } from '../../../operations/lifecycle/stop-replicas.ts'
import { readAnswer } from '../../../operations/streams/confirm.ts'
import { argument, type CommandContext, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type RmCommandOptions = { services: string[]; force?: boolean; stop?: boolean; volumes?: boolean }

/** As in Compose, the answer may come from a pipe. */
const isConfirmed = async (plan: string, context: CommandContext): Promise<boolean> => {
  const answer = await readAnswer(`${plan}. Are you sure?`, context)
  if (answer !== undefined) return answer
  throw new CommandError('usage', 'nothing was removed, because nobody confirmed it', {
    hint: 'to remove without asking, add: --force',
  })
}

export const composeRm = defineComposeCommand<RmCommandOptions>({
  summary: 'remove the stopped containers of services',
  description:
    'They stay removed until up or create. Their anonymous volumes are kept for the next container, unless --volumes is given.',
  arguments: [argument('[services...]', 'default: all')],
  options: [
    option('-f, --force', 'do not ask'),
    option('-s, --stop', 'stop them first'),
    option('-v, --volumes', 'also delete their anonymous volumes'),
    option('-a, --all', 'has no effect').hideHelp(),
  ],
  examples: [['serfnode compose rm -sfv cache', 'the next up starts cache from scratch']],
  run: async ({ services, force, stop, volumes = false, ...options }, context) => {
    const { control, targets } = await selectComposeTargets('rm', { services }, options, context)
    const existing = targets.filter(({ view }) => !view?.status?.removed)
    const stopProblems = stop
      ? await stopReplicas(control, existing, { onDone: reportAs('stop', context) })
      : []
    const stopped = stop ? withoutProblems(existing, stopProblems) : existing.filter(isAtRest)
    const plan = printable(
      `Going to remove ${stopped.map(({ container }) => container).join(', ')}`,
    )
    if (stopped.length === 0) context.err.line('No stopped containers')
    else if (force) context.out.print(plan)
    const doomed =
      stopped.length > 0 && (force || (await isConfirmed(plan, context))) ? stopped : []
    const problems = await removeReplicas(control, doomed, { volumes })
    withoutProblems(doomed, problems).forEach(reportAs('remove', context))
    assertNoProblems([...stopProblems, ...problems])
    return exitCodeOfView(control)
  },
})
