import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { setPaused } from '../../services/lifecycle/pause-replicas.ts'
import { assertNoProblems } from '../../services/lifecycle/replica-control.ts'
import { reportAs } from '../../services/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../services/lifecycle/select-targets.ts'

export const composePause = defineComposeCommand<{ services: string[] }>({
  summary: 'freeze the processes of services',
  arguments: [argument('[services...]', 'default: all')],
  options: [],
  examples: [['serfnode compose pause db', 'db gets no CPU time until unpause']],
  run: async ({ services, ...options }, context) => {
    const { control, targets } = await selectComposeTargets('pause', { services }, options, context)
    const onDone = reportAs('Paused', context)
    assertNoProblems(await setPaused(control, targets, { isPaused: true, onDone }))
    return 0
  },
})
