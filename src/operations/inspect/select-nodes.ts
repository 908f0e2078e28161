import { join } from 'node:path'
import { createMemberClient } from '../../connect/api/agent-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { findHostNode, findNodeOutage } from '../../connect/nodes/find-host.ts'
import { isLocalNode } from '../../connect/nodes/local-node.ts'
import {
  findNodes,
  HOST_ROLE,
  isOnEngine,
  type NodeOnEngine,
  resolveNode,
  selectRunningNode,
} from '../../connect/nodes/nodes.ts'
import { refuseOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { parseStatus, type ReportedNodeStatus } from '../../views/node-status.ts'
import { withMachines } from '../../views/text/machines.ts'
import { type EngineNodeView, listNodeViews, withHostNames } from './node-views.ts'

/** What a node without a Docker socket knows about itself. */
const readLocalStatus = async ({ runDir }: ConnectContext): Promise<EngineNodeView[]> => {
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
  context: ConnectContext,
): Promise<EngineNodeView[]> => {
  if (await isLocalNode(node, context)) return listLocalNodes(context)
  const { fetchRemoteStatus, inferNodeContainer } = await import('./remote-status.ts')
  const remote = createMemberClient(context, node)
  const status = await fetchRemoteStatus(remote)
  return [toNodeView(status, inferNodeContainer(status))]
}

const listLocalNodes = async (context: ConnectContext): Promise<EngineNodeView[]> => {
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
export const selectNodes = async (
  node: string | undefined,
  context: ConnectContext,
): Promise<EngineNodeView[] | undefined> => {
  if (node === undefined) return listLocalNodes(context)
  if (context.inNode) return fetchMemberNode(node, context)
  const docker = await context.docker()
  const nodes = await findNodes(docker, [node])
  if (!isOnEngine(nodes, node)) return undefined
  return listNodeViews(docker, resolveNode(nodes, node).containerId)
}

/** The named node, which must be running, or else the only running one. */
export const findSingleNode = async (
  docker: Docker,
  name: string | undefined,
): Promise<NodeOnEngine | undefined> => {
  const nodes = await findNodes(docker, [name])
  if (name !== undefined) return selectRunningNode(nodes, name)
  const running = nodes.filter(({ state }) => state === 'running')
  return running.length === 1 ? running[0] : undefined
}

/** For text output: gives the node of a host the host's name. */
export const nameMachines = async (
  nodes: EngineNodeView[],
  context: ConnectContext,
): Promise<EngineNodeView[]> => {
  if (!nodes.some(({ role }) => role === HOST_ROLE)) return nodes
  if (!context.inNode) return withHostNames(await context.docker(), nodes)
  const { fetchMachines } = await import('./fetch-machines.ts')
  return withMachines(await fetchMachines(context), nodes)
}

/** For `nodes` among which no host's node is up: what is the matter with it, if there is one. */
export const findHostOutage = async (
  nodes: readonly EngineNodeView[],
  context: ConnectContext,
): Promise<string | undefined> => {
  // A node that has just started has not written its role yet.
  if (nodes.every(({ role }) => role !== undefined && role !== HOST_ROLE)) return undefined
  const phase = nodes.find(({ role }) => role === HOST_ROLE)?.phase
  if (phase) return `the node of this host is ${phase}`
  const node = await findHostNode(await context.docker())
  refuseOldNode(node)
  if (!node) return undefined
  const outage = findNodeOutage(node) ?? { text: 'the node of this host is starting' }
  return formatAdvice(outage, commandPrefix(context))
}
