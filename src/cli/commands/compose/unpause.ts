import { setPaused } from '../../../operations/lifecycle/pause-replicas.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { reportAs } from '../../../operations/lifecycle/report-container.ts'
import { selectComposeTargets } from '../../../operations/lifecycle/select-targets.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'

export const composeUnpause = defineComposeCommand<{ services: string[] }>({
  summary: 'let paused services go on',
  arguments: [argument('[services...]', 'default: all')],
  options: [],
  examples: [['serfnode compose unpause db', 'after pause']],
  run: async ({ services, ...options }, context) => {
    const { control, targets } = await selectComposeTargets(
      'unpause',
      { services },
      options,
      context,
    )
    const onDone = reportAs('unpause', context)
    assertNoProblems(await setPaused(control, targets, { isPaused: false, onDone }))
    return exitCodeOfView(control)
  },
})
