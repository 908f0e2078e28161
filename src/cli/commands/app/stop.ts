import { findNodes, isOnEngine, resolveNode } from '../../../connect/nodes/nodes.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { oneMachineError } from '../../../operations/clusters/one-machine.ts'
import { assertNoProblems } from '../../../operations/lifecycle/replica-control.ts'
import { openTargetFinder } from '../../../operations/lifecycle/select-targets.ts'
import { stopReplicas } from '../../../operations/lifecycle/stop-replicas.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { nodeStopTimeoutS } from '../../../operations/run-node/stop-timeout.ts'
import { stopNodeContainer } from '../../../runtime/children/stop-node-container.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { allowOutageOption, stopTimeoutOption } from '../../options/lifecycle.ts'
import { projectOptions } from '../../options/project.ts'

type StopCommandOptions = ProjectOptions & {
  nodes: string[]
  time?: number
  timeout?: number
  allowOutage?: boolean
}

export const stop = defineCommand<StopCommandOptions>({
  summary: 'stop services, or nodes with their children, without removing them',
  description:
    'A node stops its children in reverse order, leaves the cluster and exits. To start the same containers again: docker start NODE. A service of a Compose file stays stopped until: serfnode start SERVICE',
  arguments: [argument('<nodes...>', 'container name, id or node name; or a service')],
  options: [
    option(
      '--time <time>',
      'how long to wait before a node or container is killed, such as 30 or 2m',
    ).argParser(parseDurationOption),
    stopTimeoutOption().conflicts('time'),
    allowOutageOption(),
    ...projectOptions(),
  ],
  examples: [
    ['serfnode stop web', 'stop one node'],
    ['serfnode stop shop/web', 'all containers of the service web'],
    ['serfnode stop web1 web2 --time 1m', 'stop two nodes at once, with up to a minute for each'],
  ],
  runsIn: 'anywhere',
  run: async ({ nodes: names, time, timeout, allowOutage, ...options }, context) => {
    const docker = await context.docker()
    const nodes = await findNodes(docker, names)
    const services = names.filter((name) => !isOnEngine(nodes, name))
    const finder = services.length > 0 ? await openTargetFinder(options, context) : undefined
    const findReplicas = (name: string) => (services.includes(name) && finder?.match(name)) || []
    const replicas = [...new Set(names.flatMap(findReplicas))]
    const nodeNames = names.filter((name) => findReplicas(name).length === 0)
    const timeoutS = time === undefined ? timeout : Math.ceil(time / 1000)
    const selectedNodes = [
      ...new Set(nodeNames.map((name) => resolveNode(nodes, name, { byHostName: false }))),
    ]
    const { cluster } = context.engine
    if (cluster && selectedNodes.length > 0)
      throw await oneMachineError('stop NODE', cluster.name, context.env)
    const progress = createProgress(context.err)
    const containers = [...selectedNodes, ...replicas]
    progress.update(`stopping ${containers.map(({ container }) => container).join(', ')}`)
    const onDone = ({ container }: { container: string }): void => {
      progress.done()
      context.out.line(container)
    }
    const problems = finder
      ? await stopReplicas(finder.control, replicas, { timeoutS, allowOutage, onDone })
      : []
    const results = await Promise.allSettled(
      selectedNodes.map(async (node) => {
        const graceS = timeoutS ?? (await nodeStopTimeoutS(docker, node))
        await stopNodeContainer(docker, node.containerId, graceS)
        onDone(node)
      }),
    )
    progress.done()
    const failed = results.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    assertNoProblems(problems)
    return exitCodeOfView(finder?.control ?? {})
  },
})
