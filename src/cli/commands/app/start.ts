import { requireHost } from '../../../connect/nodes/find-host.ts'
import { toDeadline, type WaitOptions } from '../../../operations/lifecycle/options.ts'
import { refreshServiceFiles } from '../../../operations/lifecycle/refresh-files.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { isRunning } from '../../../operations/lifecycle/replica-target.ts'
import { selectNamedTargets } from '../../../operations/lifecycle/select-targets.ts'
import { awaitReady, startReplicas } from '../../../operations/lifecycle/start-replicas.ts'
import {
  requireAnsweringNode,
  selectStartable,
} from '../../../operations/lifecycle/start-selection.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { argument, defineCommand } from '../../command.ts'
import { waitOptions } from '../../options/lifecycle.ts'
import { projectOptions } from '../../options/project.ts'

type StartCommandOptions = ProjectOptions & WaitOptions & { services: string[] }

export const start = defineCommand<StartCommandOptions>({
  summary: 'start stopped services',
  description:
    'Starts only the named services, dependencies first. A container that was pruned is created again, with its anonymous volumes. A job that has run is started only if it is named.',
  arguments: [argument('[services...]', 'services or container names; default: the whole project')],
  options: [...projectOptions(), ...waitOptions()],
  examples: [['serfnode start web', 'after serfnode stop web']],
  runsIn: 'anywhere',
  run: async ({ services, wait, ...options }, context) => {
    await requireHost(context)
    const selection = await selectNamedTargets(services, options, context)
    await requireAnsweringNode(selection)
    const { control } = selection
    const targets = selectStartable(selection, selection.targets)
    const idle = targets.filter((target) => !isRunning(target))
    await refreshServiceFiles(control, options, idle)
    const deadline = toDeadline(options)
    const problems = await startReplicas(control, targets, {
      deadline,
      onDone: ({ container }) => context.out.line(container),
    })
    assertNoProblems(problems)
    if (wait) assertNoProblems(await awaitReady(control, targets, deadline))
    return 0
  },
})
