import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { stopReplicas } from '../../../operations/lifecycle/stop-replicas.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { stopTimeoutOption } from '../../options/lifecycle.ts'

export const composeStop = defineComposeCommand<{ services: string[]; timeout?: number }>({
  summary: 'stop services',
  description:
    'Stops dependents before their dependencies. They stay stopped until start or up, even if their containers are removed.',
  arguments: [argument('[services...]', 'default: all')],
  options: [stopTimeoutOption()],
  examples: [['serfnode compose stop -t 60 db', 'give db a minute to shut down']],
  run: async ({ services, timeout, ...options }, context) => {
    const { control, targets } = await selectComposeTargets('stop', { services }, options, context)
    const existing = targets.filter(({ view }) => !view?.status?.removed)
    const onDone = reportAs('Stopped', context)
    assertNoProblems(await stopReplicas(control, existing, { timeoutS: timeout, onDone }))
    return exitCodeOfView(control)
  },
})
