import { requireHost } from '../../../connect/nodes/find-host.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { refreshServiceFiles } from '../../../operations/lifecycle/refresh-files.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { describeTargets } from '../../../operations/lifecycle/replica-target.ts'
import { restartReplicas } from '../../../operations/lifecycle/restart-replicas.ts'
import { selectNamedTargets, withDependents } from '../../../operations/lifecycle/select-targets.ts'
import {
  findRestartLinks,
  requireAnsweringNode,
  selectStartable,
} from '../../../operations/lifecycle/start-selection.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { argument, defineCommand } from '../../command.ts'
import { allowOutageOption, noDepsOption, stopTimeoutOption } from '../../options/lifecycle.ts'
import { projectOptions } from '../../options/project.ts'

type RestartCommandOptions = ProjectOptions & {
  services: string[]
  deps: boolean
  timeout?: number
  allowOutage?: boolean
}

export const restart = defineCommand<RestartCommandOptions>({
  summary: 'restart the containers of services',
  description:
    'Restarts one replica at a time, and waits until it is ready. Then restarts the services that depend on these with restart: true. A job is restarted only if it is named. In the folder of the project, the files of configs and secrets are read again. Changes to the Compose file are not applied; use serfnode up for that.',
  arguments: [argument('[services...]', 'services or container names; default: the whole project')],
  options: [...projectOptions(), noDepsOption(), stopTimeoutOption(), allowOutageOption()],
  examples: [['serfnode restart web', 'all replicas of web']],
  runsIn: 'anywhere',
  run: async ({ services, deps, timeout, allowOutage, ...options }, context) => {
    await requireHost(context)
    const selection = await selectNamedTargets(services, options, context)
    await requireAnsweringNode(selection)
    const restartLinks = await findRestartLinks(selection)
    const affected = deps ? withDependents(selection, restartLinks) : selection.targets
    const targets = selectStartable(selection, affected)
    await refreshServiceFiles(selection.control, options, targets)
    const progress = createProgress(context.err)
    progress.update(`restarting ${describeTargets(targets)}`)
    const restarted: string[] = []
    const problems = await restartReplicas(selection.control, targets, {
      timeoutS: timeout,
      allowOutage,
      restartLinks,
      isRolling: true,
      onDone: ({ container }) => restarted.push(container),
    })
    progress.done()
    for (const container of restarted) context.out.line(container)
    assertNoProblems(problems)
    return 0
  },
})
