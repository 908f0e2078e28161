import type { PlacementView } from '../../../scheduler/placement-view.ts'

import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { printable } from '../../output/printable.ts'
import { createProgress } from '../../output/progress.ts'
import { replicaHostName } from '../../output/replica-table.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { type ReplicaContainer, selectReplicas } from '../../services/replicas.ts'
import { restartReplicas } from '../../services/stop-start.ts'

type RestartCommandOptions = ProjectOptions & { services: string[] }

/** `proxy on h1, h2; web on h1`. Container names repeat across hosts, so they would not help. */
export const describeTargets = (
  targets: readonly Pick<ReplicaContainer, 'project' | 'service' | 'number'>[],
  placement: PlacementView,
): string => {
  const hostsByService = new Map<string, Set<string>>()
  for (const { project, service, number } of targets) {
    const hosts = hostsByService.get(service) ?? new Set()
    hostsByService.set(service, hosts)
    for (const replica of placement.replicas) {
      const isTarget =
        replica.project === project && replica.service === service && replica.number === number
      if (isTarget && replica.host) hosts.add(replicaHostName(placement, replica))
    }
  }
  return [...hostsByService]
    .map(([service, hosts]) =>
      hosts.size > 0 ? `${service} on ${[...hosts].sort().join(', ')}` : service,
    )
    .join('; ')
}

export const restart = defineCommand<RestartCommandOptions>({
  summary: 'restart the containers of services',
  description:
    'Restarts one replica at a time and waits until it is ready. Changes to the Compose file are not applied; use serfnode up for that.',
  arguments: [argument('[services...]', 'services or container names; default: the whole project')],
  options: projectOptions(),
  examples: [['serfnode restart web', 'all replicas of web']],
  runsIn: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const host = await requireHost(context)
    const progress = createProgress(context.err)
    const replicas = await selectReplicas(services, options, context)
    progress.update(printable(`restarting ${describeTargets(replicas, await host.hosts())}`))
    await restartReplicas(host, replicas)
    progress.done()
    for (const { container } of replicas) context.out.line(container)
    return 0
  },
})
