import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'
import { startReplicas } from '../../services/stop-start.ts'

type StartCommandOptions = ProjectOptions & { services: string[] }

export const start = defineCommand<StartCommandOptions>({
  summary: 'start stopped services',
  arguments: [argument('[services...]', 'services or container names; default: the whole project')],
  options: projectOptions(),
  examples: [['serfnode start web', 'after serfnode stop web']],
  runsIn: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const host = await requireHost(context)
    const replicas = await selectReplicas(services, options, context)
    await startReplicas(host, replicas)
    for (const { container } of replicas) context.out.line(container)
    return 0
  },
})
