import { join } from 'node:path'
import { createMemberClient } from '../../../connect/api/agent-client.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import { findNodes, HOST_ROLE, isOnEngine, resolveNode } from '../../../connect/nodes/nodes.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import {
  type EngineNodeView,
  listNodeViews,
  withHostNames,
} from '../../../operations/inspect/node-views.ts'
import { parseStatus, type ReportedNodeStatus } from '../../../views/node-status.ts'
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
import { NO_NODE, renderNodes } from '../../output/node-table.ts'

type PsCommandOptions = { node?: string; cluster?: boolean; services?: boolean; json?: boolean }

/** What a node without a Docker socket knows about itself. */
const readLocalStatus = async ({ runDir }: CommandContext): Promise<EngineNodeView[]> => {
  const status = parseStatus(await readFileIfExists(join(runDir, 'status.json')))
  if (!status)
    throw new CommandError('failed', 'read the status of this node: it has not written one yet')
  return [toNodeView(status)]
}

const toNodeView = (
  { id, name, role, cluster, phase, warnings, children }: ReportedNodeStatus,
  container = name,
) => ({
  id,
  node: name,
  container,
  role,
  cluster,
  state: 'running',
  phase,
  image: '',
  ports: [],
  warnings,
  children: children.map(({ since: _, ...child }) => child),
})

/** From inside a node. Imports are deferred because `ps` is called often and must start fast. */
const fetchMemberNode = async (
  node: string,
  context: CommandContext,
): Promise<EngineNodeView[]> => {
  if (await isLocalNode(node, context)) return listLocalNodes(context)
  const { fetchRemoteStatus, inferNodeContainer } = await import(
    '../../../operations/inspect/remote-status.ts'
  )
  const remote = createMemberClient(context, node)
  const status = await fetchRemoteStatus(remote)
  return [toNodeView(status, inferNodeContainer(status))]
}

const listLocalNodes = async (context: CommandContext): Promise<EngineNodeView[]> => {
  const docker = await context.docker()
  if (!context.inNode) return listNodeViews(docker)
  try {
    const boot = JSON.parse((await readFileIfExists(join(context.runDir, 'boot.json'))) ?? '{}')
    const isSelf = ({ id }: EngineNodeView): boolean => id !== undefined && id === boot.id
    const self = (await listNodeViews(docker)).filter(isSelf)
    if (self.length > 0) return self
  } catch {
    // This node has no Docker socket, or the engine does not answer: its status file is enough.
  }
  return readLocalStatus(context)
}

/** Undefined if the node is on another engine, so that a local node has to query it. */
const selectNodes = async (
  node: string | undefined,
  context: CommandContext,
): Promise<EngineNodeView[] | undefined> => {
  if (node === undefined) return listLocalNodes(context)
  if (context.inNode) return fetchMemberNode(node, context)
  const docker = await context.docker()
  const nodes = await findNodes(docker, [node])
  if (!isOnEngine(nodes, node)) return undefined
  return listNodeViews(docker, resolveNode(nodes, node).containerId)
}

/** For text output: gives the node of a host the host's name. */
const nameMachines = async (
  nodes: EngineNodeView[],
  context: CommandContext,
): Promise<EngineNodeView[]> => {
  if (!nodes.some(({ role }) => role === HOST_ROLE)) return nodes
  if (!context.inNode) return withHostNames(await context.docker(), nodes)
  const { fetchMachines } = await import('../../../operations/inspect/fetch-machines.ts')
  return withMachines(await fetchMachines(context), nodes)
}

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
  if (json) context.out.line(JSON.stringify(nodes, null, 2))
  else {
    const { renderCluster } = await import('../../output/cluster-table.ts')
    const { fetchMachines } = await import('../../../operations/inspect/fetch-machines.ts')
    const named = withMachines(await fetchMachines(context), nodes).sort(byHostAndName)
    context.out.write(renderCluster(named, context.out, Date.now()))
  }
  return 0
}

export const ps = defineCommand<PsCommandOptions>({
  summary: 'list the nodes of this engine, their children, and the replicas of services',
  description:
    'Includes stopped nodes and children that are not created yet. On a host, lists all hosts and the replicas of Compose files, with the image and release that each one runs; with --json, the node of the host has them as replicas. Inside a node, lists only that node. With --node, lists one node on any host of the cluster. With --cluster, lists all nodes of the cluster on all hosts, with the ports that they advertise; a node that does not answer within 5 s is listed with the reason.',
  arguments: [],
  options: [
    anyNodeOption(),
    option('--cluster', 'list the whole cluster, on all hosts'),
    option('--services', 'list only the hosts and the replicas of Compose files'),
    option('-a, --all', 'changes nothing: what is stopped is always listed'),
    jsonOption(),
    ...refusingOptions({
      '-q, --quiet': 'for the ids of containers use: serfnode compose ps -q',
      '--format <format>': 'use --json, or: serfnode compose ps --format',
      '--status <state>': 'use: serfnode compose ps --status',
      '--filter <filter>': 'use: serfnode compose ps --filter',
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
      await printNodesAndServices(nodes, json, context)
    } else if (json) context.out.line(JSON.stringify(nodes, null, 2))
    else if (nodes.length === 0) context.err.line(NO_NODE)
    else context.out.write(renderNodes(await nameMachines(nodes, context), context.out, Date.now()))
    return 0
  },
})
