import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'
import { startReplicas } from '../../services/stop-start.ts'

type Options = ProjectOptions & { services: string[] }

export const start = defineCommand<Options>({
  summary: 'start services that were stopped',
  arguments: [
    argument('[services...]', 'services, or names of containers; default: all of this folder'),
  ],
  options: projectOptions(),
  examples: [['serfnode start web', 'after serfnode stop web']],
  place: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const host = await requireHost(context)
    const replicas = await selectReplicas(services, options, context)
    await startReplicas(host, replicas)
    for (const { container } of replicas) context.out.line(container)
    return 0
  },
})
