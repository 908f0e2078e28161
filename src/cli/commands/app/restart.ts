import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/find-host.ts'
import { noDepsOption, stopTimeoutOption } from '../../options/lifecycle.ts'
import { projectOptions } from '../../options/project.ts'
import { printable } from '../../output/printable.ts'
import { createProgress } from '../../output/progress.ts'
import { refreshServiceFiles } from '../../services/lifecycle/refresh-files.ts'
import { assertNoProblems } from '../../services/lifecycle/replica-control.ts'
import { describeTargets } from '../../services/lifecycle/replica-target.ts'
import { restartReplicas } from '../../services/lifecycle/restart-replicas.ts'
import { selectNamedTargets, withDependents } from '../../services/lifecycle/select-targets.ts'
import { findRestartLinks, selectStartable } from '../../services/lifecycle/start-selection.ts'
import type { ProjectOptions } from '../../services/project-options.ts'

type RestartCommandOptions = ProjectOptions & {
  services: string[]
  deps: boolean
  timeout?: number
}

export const restart = defineCommand<RestartCommandOptions>({
  summary: 'restart the containers of services',
  description:
    'Restarts one replica at a time and waits until it is ready, and then the services that depend on these with restart: true. A job is restarted only if it is named. In the folder of the project, the files of configs and secrets are read again. Changes to the Compose file are not applied; use serfnode up for that.',
  arguments: [argument('[services...]', 'services or container names; default: the whole project')],
  options: [...projectOptions(), noDepsOption(), stopTimeoutOption()],
  examples: [['serfnode restart web', 'all replicas of web']],
  runsIn: 'anywhere',
  run: async ({ services, deps, timeout, ...options }, context) => {
    await requireHost(context)
    const selection = await selectNamedTargets(services, options, context)
    const restartLinks = await findRestartLinks(selection)
    const affected = deps ? withDependents(selection, restartLinks) : selection.targets
    const targets = selectStartable(selection, affected)
    await refreshServiceFiles(selection.control, options, targets)
    const progress = createProgress(context.err)
    progress.update(printable(`restarting ${describeTargets(targets)}`))
    const restarted: string[] = []
    const problems = await restartReplicas(selection.control, targets, {
      timeoutS: timeout,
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
