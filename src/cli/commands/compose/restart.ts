import { refreshServiceFiles } from '../../../operations/lifecycle/refresh-files.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { reportAs, toContainerChange } from '../../../operations/lifecycle/report-container.ts'
import { restartReplicas } from '../../../operations/lifecycle/restart-replicas.ts'
import {
  selectComposeTargets,
  withDependents,
} from '../../../operations/lifecycle/select-targets.ts'
import {
  findRestartLinks,
  requireAnsweringNode,
  selectStartable,
} from '../../../operations/lifecycle/start-selection.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { dryRunOption, printPlannedChanges } from '../../compose/dry-run.ts'
import { allowOutageOption, noDepsOption, stopTimeoutOption } from '../../options/lifecycle.ts'

type RestartCommandOptions = {
  services: string[]
  deps: boolean
  timeout?: number
  allowOutage?: boolean
}

export const composeRestart = defineComposeCommand<RestartCommandOptions>({
  summary: 'restart the containers of services',
  description:
    'Restarts all replicas of a service at once, unless they are members; serfnode restart takes one at a time. The files of configs and secrets are read again. Changes to the Compose file are not applied; use up for that.',
  arguments: [argument('[services...]', 'default: all, except jobs')],
  options: [noDepsOption(), stopTimeoutOption(), allowOutageOption(), dryRunOption()],
  examples: [['serfnode compose restart db', 'db, then what depends on it with restart: true']],
  run: async ({ services, deps, timeout, allowOutage, ...options }, context) => {
    const selection = await selectComposeTargets('restart', { services }, options, context)
    if (selection.targets.length === 0 && !selection.control.isPartial) return 0
    await requireAnsweringNode(selection)
    const restartLinks = await findRestartLinks(selection, selection.project)
    const affected = deps ? withDependents(selection, restartLinks) : selection.targets
    const targets = selectStartable(selection, affected)
    if (options.dryRun) {
      const changes = targets.map((each) => toContainerChange('restart', each))
      printPlannedChanges(changes, context)
      return 0
    }
    await refreshServiceFiles(selection.control, options, targets)
    const problems = await restartReplicas(selection.control, targets, {
      timeoutS: timeout,
      allowOutage,
      restartLinks,
      isRolling: false,
      onDone: reportAs('restart', context),
    })
    assertNoProblems(problems)
    return 0
  },
})
