import { join } from 'node:path'
import { readFileIfExists } from '../../../lib/files.ts'
import { CliError } from '../../cli-error.ts'
import {
  anyNodeOption,
  type CommandContext,
  defineCommand,
  jsonOption,
  option,
} from '../../command.ts'
import { type EngineNodeView, listNodeViews } from '../../engine/node-views.ts'
import { findNodes, isOnEngine, resolveNode } from '../../engine/nodes.ts'
import { runInNode } from '../../engine/run-in-node.ts'
import { parseStatus, type ReportedNodeStatus } from '../../node-status.ts'
import { NO_NODE, renderNodes } from '../../output/node-table.ts'

type Options = { node?: string; cluster?: boolean; services?: boolean; json?: boolean }

/** What a node without a Docker socket knows about itself. */
const fromFiles = async ({ runDir }: CommandContext): Promise<EngineNodeView[]> => {
  const status = parseStatus(await readFileIfExists(join(runDir, 'status.json')))
  if (!status)
    throw new CliError('failed', 'read the status of this node: it has not written one yet')
  return [fromStatus(status)]
}

const fromStatus = (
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

/** From inside a node. What it takes is loaded only here: `ps` is called often, and has to be quick. */
const fromMember = async (node: string, context: CommandContext): Promise<EngineNodeView[]> => {
  const { isLocalNode: isHere, openRemoteNode: openFarNode } = await import(
    '../../remote/remote-node.ts'
  )
  if (await isHere(node, context)) return nodesHere(context)
  const { fetchRemoteStatus: farStatus } = await import('../../remote/remote-status.ts')
  const { inferNodeContainer: containerOf } = await import('../../remote/remote-status.ts')
  const far = openFarNode(node, context)
  try {
    const status = await farStatus(far)
    return [fromStatus(status, containerOf(status))]
  } finally {
    far.close()
  }
}

const nodesHere = async (context: CommandContext): Promise<EngineNodeView[]> => {
  const docker = await context.docker()
  if (!context.inNode) return listNodeViews(docker)
  try {
    const boot = JSON.parse((await readFileIfExists(join(context.runDir, 'boot.json'))) ?? '{}')
    const isOwn = ({ id }: EngineNodeView): boolean => id !== undefined && id === boot.id
    const own = (await listNodeViews(docker)).filter(isOwn)
    if (own.length > 0) return own
  } catch {
    // No socket in here, or an engine that does not answer: the node's own file is enough.
  }
  return fromFiles(context)
}

/** Undefined: the node is on another engine, and a node of this one has to ask it. */
const nodesToShow = async (
  node: string | undefined,
  context: CommandContext,
): Promise<EngineNodeView[] | undefined> => {
  if (node === undefined) return nodesHere(context)
  if (context.inNode) return fromMember(node, context)
  const docker = await context.docker()
  const nodes = await findNodes(docker, [node])
  if (!isOnEngine(nodes, node)) return undefined
  return listNodeViews(docker, resolveNode(nodes, node).containerId)
}

const psOfCluster = async (
  { node, json }: Options,
  context: CommandContext,
): Promise<number | undefined> => {
  if (!context.inNode) {
    return runInNode(context.argv, { node, stdin: false, asksOthers: true }, context)
  }
  const { listClusterNodes: viewCluster } = await import('../../remote/cluster-view.ts')
  const nodes = await viewCluster(context)
  if (json) context.out.line(JSON.stringify(nodes, null, 2))
  else {
    const { renderCluster } = await import('../../output/cluster-table.ts')
    context.out.write(renderCluster(nodes, context.out, Date.now()))
  }
  return 0
}

export const ps = defineCommand<Options>({
  summary: 'list the nodes of this engine and their children',
  description:
    'Lists stopped nodes and children that are not created yet, too. Where hosts share the services of Compose files, lists their replicas on all hosts. Inside a node, lists only that node. With --node, lists one node on any host of the cluster. With --cluster, lists all nodes of the cluster on all hosts, with the ports that they advertise; a node that does not answer within 5 s is listed with the reason.',
  arguments: [],
  options: [
    anyNodeOption(),
    option('--cluster', 'list the whole cluster, on all hosts'),
    option('--services', 'list only the hosts and the replicas of Compose files'),
    jsonOption(),
  ],
  examples: [
    ['serfnode ps', 'all nodes and children, and why some do not run'],
    ['serfnode ps --cluster', 'the same for all hosts of the cluster'],
    [
      `serfnode ps --json | jq '.[].children[] | select(.state == "backoff")'`,
      'the children that keep failing',
    ],
  ],
  place: 'anywhere',
  asksOthers: true,
  run: async ({ node, cluster, services, json }, context) => {
    if (services)
      return (await import('../../services/print-services.ts')).printServices(json, context)
    if (cluster) return psOfCluster({ ...(node !== undefined && { node }), json }, context)
    const nodes = await nodesToShow(node, context)
    if (nodes === undefined) {
      return runInNode(context.argv, { node, stdin: false, asksOthers: true }, context)
    }
    if (json) context.out.line(JSON.stringify(nodes, null, 2))
    else if (nodes.length === 0) context.err.line(NO_NODE)
    else if (
      node === undefined &&
      nodes.some(({ role, phase }) => role === 'host' && phase === 'up')
    ) {
      await (await import('../../services/print-services.ts')).printNodesAndServices(nodes, context)
    } else context.out.write(renderNodes(nodes, context.out, Date.now()))
    return 0
  },
})
