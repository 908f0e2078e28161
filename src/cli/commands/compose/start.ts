import { CommandError } from '../../../lib/command-error.ts'
import { toDeadline, type WaitOptions } from '../../../operations/lifecycle/options.ts'
import { refreshServiceFiles } from '../../../operations/lifecycle/refresh-files.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { isRunning } from '../../../operations/lifecycle/replica-target.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import {
  selectComposeTargets,
  withDependencies,
} from '../../../operations/lifecycle/select-targets.ts'
import { awaitReady, startReplicas } from '../../../operations/lifecycle/start-replicas.ts'
import {
  requireAnsweringNode,
  selectStartable,
} from '../../../operations/lifecycle/start-selection.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { waitOptions } from '../../options/lifecycle.ts'

export const composeStart = defineComposeCommand<WaitOptions & { services: string[] }>({
  summary: 'start services that are stopped, created or finished',
  description:
    'Also starts their dependencies, and each service when its depends_on is met. A container that was pruned is created again, with its anonymous volumes. A job that has run is started only if it is named.',
  arguments: [argument('[services...]', 'default: all')],
  options: waitOptions(),
  examples: [['serfnode compose start --wait', 'the whole project, until it is ready']],
  run: async ({ services, wait, ...options }, context) => {
    const selection = await selectComposeTargets('start', { services }, options, context)
    const { control, name } = selection
    if (selection.targets.length === 0) {
      throw new CommandError(
        'not-found',
        `${services.join(', ') || name} has no container to start`,
        {
          hint: [{ text: 'create them with', command: 'serfnode compose up -d' }],
        },
      )
    }
    await requireAnsweringNode(selection)
    const needed = withDependencies(selection, await control.services())
    const targets = selectStartable(selection, needed)
    const idle = targets.filter((target) => !isRunning(target))
    await refreshServiceFiles(control, options, idle)
    const deadline = toDeadline(options)
    const onDone = reportAs('start', context)
    assertNoProblems(
      await startReplicas(control, idle, { afterDependencies: true, deadline, onDone }),
    )
    if (wait) assertNoProblems(await awaitReady(control, targets, deadline))
    return 0
  },
})
