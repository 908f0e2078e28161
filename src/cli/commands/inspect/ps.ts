import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { warnOfPartialView } from '../../../connect/engine/cluster-engines.ts'
import { HOST_ROLE } from '../../../connect/nodes/nodes.ts'
import {
  findHostOutage,
  nameMachines,
  selectNodes,
} from '../../../operations/inspect/select-nodes.ts'
import { withMachines } from '../../../views/text/machines.ts'
import {
  anyNodeOption,
  type CommandContext,
  defineCommand,
  jsonOption,
  option,
} from '../../command.ts'
import { refusingOptions } from '../../compose/unsupported.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { describeNoNode, renderNodes } from '../../output/node-table.ts'

type PsCommandOptions = { node?: string; cluster?: boolean; services?: boolean; json?: boolean }

const printCluster = async (
  { node, json }: PsCommandOptions,
  context: CommandContext,
): Promise<number | undefined> => {
  if (!context.inNode) {
    return runInNode(context.argv, { node, stdin: false, allowsRemoteNode: true }, context)
  }
  const { byHostAndName, listClusterNodes } = await import(
    '../../../operations/inspect/cluster-view.ts'
  )
  const nodes = await listClusterNodes(context)
  if (json) context.out.print(JSON.stringify(nodes, null, 2))
  else {
    const { renderCluster } = await import('../../output/cluster-table.ts')
    const { fetchMachines } = await import('../../../operations/inspect/fetch-machines.ts')
    const named = withMachines(await fetchMachines(context), nodes).sort(byHostAndName)
    context.out.write(renderCluster(named, context.out, Date.now(), commandPrefix(context)))
  }
  return 0
}

export const ps = defineCommand<PsCommandOptions>({
  summary: 'list the nodes of this engine, their children, and the replicas of services',
  description:
    'Includes stopped nodes and children that are not created yet. Inside a node, lists only that node.\n\nOn a host, it also lists all hosts, the replicas with their images and releases, and the URLs with their certificates. With --json, these are in the fields replicas and ingress of the node of that host.\n\n--node lists one node on any host. --cluster lists the nodes of all hosts, with the ports that they advertise. A node that does not answer within 5 s is listed with the reason.',
  arguments: [],
  options: [
    anyNodeOption(),
    option('--cluster', 'list the whole cluster, on all hosts'),
    option('--services', 'list only the hosts and the replicas of Compose files'),
    option('-a, --all', 'changes nothing: what is stopped is always listed'),
    jsonOption(),
    ...refusingOptions({
      '-q, --quiet': 'for the ids of containers use: compose ps -q',
      '--format <format>': 'use --json, or: compose ps --format',
      '--status <state>': 'use: compose ps --status',
      '--filter <filter>': 'use: compose ps --filter',
    }),
  ],
  examples: [
    ['serfnode ps', 'all nodes and children, and why some do not run'],
    ['serfnode ps --cluster', 'the same for all hosts of the cluster'],
    [
      `serfnode ps --json | jq '.[].replicas[]? | select(.state != "running")'`,
      'the replicas on all hosts that do not run',
    ],
  ],
  runsIn: 'anywhere',
  allowsRemoteNode: true,
  run: async ({ node, cluster, services, json }, context) => {
    if (services)
      return (await import('../../output/print-services.ts')).printServices(json, context)
    if (cluster) return printCluster({ ...(node !== undefined && { node }), json }, context)
    const nodes = await selectNodes(node, context)
    if (nodes === undefined) {
      return runInNode(context.argv, { node, stdin: false, allowsRemoteNode: true }, context)
    }
    const isHost = nodes.some(({ role, phase }) => role === HOST_ROLE && phase === 'up')
    if (isHost && node === undefined) {
      const { printNodesAndServices } = await import('../../output/print-services.ts')
      return printNodesAndServices(nodes, json, context)
    }
    const outage = node === undefined && (await findHostOutage(nodes, context))
    if (outage) warnOfPartialView(outage, context)
    if (json) context.out.print(JSON.stringify(nodes, null, 2))
    else if (nodes.length === 0) context.err.print(describeNoNode(commandPrefix(context)))
    else
      context.out.write(
        renderNodes(
          await nameMachines(nodes, context),
          context.out,
          Date.now(),
          commandPrefix(context),
        ),
      )
    return 0
  },
})
