import { CommandError } from '../../../lib/command-error.ts'
import { downProject } from '../../../operations/down/down-project.ts'
import { awaitExits } from '../../../operations/lifecycle/await-exits.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'

export const composeWait = defineComposeCommand<{ services: string[]; downProject?: boolean }>({
  summary: 'wait until the containers of services exit',
  description:
    'Exits with the code of the last one. A replica that has already ended counts too, even if its container is gone.',
  arguments: [argument('[services...]', 'default: all')],
  options: [option('--down-project', 'then remove the project, like down')],
  examples: [['serfnode compose wait tests', 'exit with the result of tests']],
  run: async ({ services, downProject: isDownWanted, ...options }, context) => {
    const { control, targets, name } = await selectComposeTargets(
      'wait',
      { services },
      options,
      context,
    )
    let lastCode: number | undefined
    await awaitExits(control, targets, ({ container, exitCode }) => {
      context.out.line(`container "${container}" exited with status code ${exitCode}`)
      lastCode = exitCode
    })
    if (lastCode === undefined) {
      throw new CommandError(
        'not-found',
        `no container of ${services.join(', ') || name} runs or has run`,
        {
          hint: [{ text: 'see their states with', command: 'serfnode compose ps -a' }],
        },
      )
    }
    // Replicas on other hosts may still run.
    if (control.isPartial) return lastCode || 1
    if (isDownWanted) await downProject({ name }, { services: [], removeOrphans: true }, context)
    return lastCode
  },
})
