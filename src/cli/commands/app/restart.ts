import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { createProgress } from '../../output/progress.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { selectReplicas } from '../../services/replicas.ts'
import { restartReplicas } from '../../services/stop-start.ts'

type Options = ProjectOptions & { services: string[] }

export const restart = defineCommand<Options>({
  summary: 'restart the containers of services',
  description:
    'One replica after the other, each when the one before it is ready. Changes to the Compose file are not applied; use serfnode up for that.',
  arguments: [
    argument('[services...]', 'services, or names of containers; default: all of this folder'),
  ],
  options: projectOptions(),
  examples: [['serfnode restart web', 'all replicas of web']],
  place: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const host = await requireHost(context)
    const progress = createProgress(context.err)
    const replicas = await selectReplicas(services, options, context)
    progress.update(`restarting ${replicas.map(({ container }) => container).join(', ')}`)
    await restartReplicas(host, replicas)
    progress.done()
    for (const { container } of replicas) context.out.line(container)
    return 0
  },
})
