import { stopNodeContainer } from '../../../runtime/children/stop-node-container.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { findNodes, isOnEngine, resolveNode } from '../../engine/nodes.ts'
import { nodeStopTimeoutS } from '../../engine/stop-timeout.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { createProgress } from '../../output/progress.ts'
import { findReplicasByName } from '../../services/replicas.ts'
import { stopReplicas } from '../../services/stop-start.ts'

type StopCommandOptions = { nodes: string[]; time?: number }

export const stop = defineCommand<StopCommandOptions>({
  summary: 'stop services, or nodes with their children, without removing them',
  description:
    'A node stops its children in reverse order, leaves the cluster and exits. To start the same containers again: docker start NODE. A service of a Compose file stays stopped until: serfnode start SERVICE',
  arguments: [argument('<nodes...>', 'container name, id or node name; or a service')],
  options: [
    option('--time <time>', 'how long to wait before a node is killed, such as 30 or 2m').argParser(
      parseDurationOption,
    ),
  ],
  examples: [
    ['serfnode stop web', 'stop one node'],
    ['serfnode stop shop/web', 'all containers of the service web'],
    ['serfnode stop web1 web2 --time 1m', 'stop two nodes at once, with up to a minute for each'],
  ],
  runsIn: 'anywhere',
  run: async ({ nodes: names, time }, context) => {
    const docker = await context.docker()
    const nodes = await findNodes(docker, names)
    const services = names.filter((name) => !isOnEngine(nodes, name))
    const replicas = await findReplicasByName(services, context)
    const nodeNames = names.filter((name) => !replicas.has(name))
    const selectedNodes = [
      ...new Set(nodeNames.map((name) => resolveNode(nodes, name, { byHostName: false }))),
    ]
    const progress = createProgress(context.err)
    const containers = [...selectedNodes, ...[...replicas.values()].flat()]
    progress.update(`stopping ${containers.map(({ container }) => container).join(', ')}`)
    await stopReplicas([...replicas.values()].flat())
    for (const { container } of [...replicas.values()].flat()) context.out.line(container)
    const results = await Promise.allSettled(
      selectedNodes.map(async (node) => {
        const timeoutS =
          time === undefined ? await nodeStopTimeoutS(docker, node) : Math.ceil(time / 1000)
        await stopNodeContainer(docker, node.containerId, timeoutS)
        progress.done()
        context.out.line(node.container)
      }),
    )
    progress.done()
    const failed = results.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    return 0
  },
})
