import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { isAtRest } from '../../../operations/lifecycle/replica-target.ts'
import { reportAs, toContainerChange } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { stopReplicas } from '../../../operations/lifecycle/stop-replicas.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { dryRunOption, printPlannedChanges } from '../../compose/dry-run.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { stopTimeoutOption } from '../../options/lifecycle.ts'

export const composeStop = defineComposeCommand<{ services: string[]; timeout?: number }>({
  summary: 'stop services',
  description:
    'Stops dependents before their dependencies. They stay stopped until start or up, even if their containers are removed.',
  arguments: [argument('[services...]', 'default: all')],
  options: [stopTimeoutOption(), dryRunOption()],
  examples: [['serfnode compose stop -t 60 db', 'give db a minute to shut down']],
  run: async ({ services, timeout, ...options }, context) => {
    const { control, targets } = await selectComposeTargets('stop', { services }, options, context)
    const existing = targets.filter(({ view }) => !view?.status?.removed)
    if (options.dryRun) {
      const changes = existing.flatMap((each) =>
        isAtRest(each) ? [] : toContainerChange('stop', each),
      )
      printPlannedChanges(changes, context)
      return exitCodeOfView(control)
    }
    const onDone = reportAs('stop', context)
    assertNoProblems(await stopReplicas(control, existing, { timeoutS: timeout, onDone }))
    return exitCodeOfView(control)
  },
})
