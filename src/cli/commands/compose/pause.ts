import { setPaused } from '../../../operations/lifecycle/pause-replicas.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'

export const composePause = defineComposeCommand<{ services: string[] }>({
  summary: 'freeze the processes of services',
  arguments: [argument('[services...]', 'default: all')],
  options: [],
  examples: [['serfnode compose pause db', 'db gets no CPU time until unpause']],
  run: async ({ services, ...options }, context) => {
    const { control, targets } = await selectComposeTargets('pause', { services }, options, context)
    const onDone = reportAs('pause', context)
    assertNoProblems(await setPaused(control, targets, { isPaused: true, onDone }))
    return exitCodeOfView(control)
  },
})
