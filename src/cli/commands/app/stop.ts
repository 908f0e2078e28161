import { stopNodeContainer } from '../../../runtime/children/stop-node-container.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'
import { type EngineNode, findNodes, isOnEngine, resolveNode } from '../../engine/nodes.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { createProgress } from '../../output/progress.ts'
import { findReplicasByName } from '../../services/replicas.ts'
import { stopReplicas } from '../../services/stop-start.ts'

type Options = { nodes: string[]; time?: number }

/** Docker's default time to stop, in seconds. */
const USUAL_GRACE_S = 10
/** For the node itself: leaving the cluster takes about two seconds. */
const LEAVING_S = 5

/** Seconds that a node needs to stop its children one after the other and to leave. */
export const nodeStopTimeoutS = async (
  docker: Awaited<ReturnType<CommandContext['docker']>>,
  node: Pick<EngineNode, 'containerId'>,
): Promise<number> => {
  const children = await docker.listContainers({ labels: [`${LABEL.owner}=${node.containerId}`] })
  const inspects = await Promise.all(
    children.map(({ Id }) => docker.inspectContainer(Id).catch(() => undefined)),
  )
  const graces = inspects.map((one) => one?.Config.StopTimeout ?? USUAL_GRACE_S)
  return LEAVING_S + graces.reduce((sum, grace) => sum + grace, 0)
}

export const stop = defineCommand<Options>({
  summary: 'stop nodes with their children, or services, without removing them',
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
  place: 'anywhere',
  run: async ({ nodes: wanted, time }, context) => {
    const docker = await context.docker()
    const nodes = await findNodes(docker, wanted)
    const services = wanted.filter((name) => !isOnEngine(nodes, name))
    const replicas = await findReplicasByName(services, context)
    const ofNodes = wanted.filter((name) => !replicas.has(name))
    const chosen = [...new Set(ofNodes.map((name) => resolveNode(nodes, name)))]
    const progress = createProgress(context.err)
    const containers = [...chosen, ...[...replicas.values()].flat()]
    progress.update(`stopping ${containers.map(({ container }) => container).join(', ')}`)
    await stopReplicas([...replicas.values()].flat())
    for (const { container } of [...replicas.values()].flat()) context.out.line(container)
    const stopped = await Promise.allSettled(
      chosen.map(async (node) => {
        const timeoutS =
          time === undefined ? await nodeStopTimeoutS(docker, node) : Math.ceil(time / 1000)
        await stopNodeContainer(docker, node.containerId, timeoutS)
        progress.done()
        context.out.line(node.container)
      }),
    )
    progress.done()
    const failed = stopped.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    return 0
  },
})
