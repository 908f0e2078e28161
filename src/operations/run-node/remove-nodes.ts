import { runsServices } from '../../connect/nodes/find-host.ts'
import {
  findNodes,
  listNodes,
  type NodeOnEngine,
  primaryContainerName,
  resolveNode,
} from '../../connect/nodes/nodes.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import { HOST_NODE } from '../../runtime/labels.ts'
import type { OperationContext } from '../context.ts'
import { isBackup } from '../replace-node/leftovers.ts'
import { nodeStopTimeoutS } from './stop-timeout.ts'

type NodeContainer = Pick<NodeOnEngine, 'containerId' | 'container'>

type RemoveNodesOptions = {
  volumes: boolean
  /** Kills the nodes, and skips names that no node has. */
  force: boolean
  /** Called with the name of each removed container. */
  onRemoved(container: string): void
}

/** Removes nodes with their children. `keepsHostState`: one was a host's, whose volume stays. */
export const removeNodes = async (
  names: readonly string[],
  { volumes, force, onRemoved }: RemoveNodesOptions,
  context: OperationContext,
): Promise<{ keepsHostState: boolean }> => {
  const docker = await context.docker()
  const selected = await selectNodes(names, force, context)
  const selfId = context.inNode ? await getSelfContainerId(docker) : undefined
  for (const node of selected) if (node.containerId === selfId) throw selfRemovalError(node)
  const containers = await Promise.all(
    selected.map(({ containerId }) => inspectIfExists(docker, containerId)),
  )
  const keepsHostState = containers.some(
    (container) =>
      container &&
      runsServices(container) &&
      container.Mounts.some(({ Name }) => Name === HOST_NODE),
  )
  const progress = createProgress(context.err)
  // One at a time, since nodes may share volumes.
  for (const node of selected) {
    progress.update(`removing ${node.container}`)
    await removeNode(docker, node.containerId, {
      volumes,
      timeoutS: force ? 0 : await nodeStopTimeoutS(docker, node),
      onRemoved: (container) => {
        progress.done()
        onRemoved(container)
      },
    })
  }
  progress.done()
  return { keepsHostState }
}

/** Each node follows the backups that a killed replacement has left, which the next one would restore. */
const selectNodes = async (
  names: readonly string[],
  force: boolean,
  context: OperationContext,
): Promise<NodeContainer[]> => {
  const docker = await context.docker()
  const [nodes, listed] = await Promise.all([findNodes(docker, names), listNodes(docker)])
  const backupsOf = (name: string): NodeContainer[] =>
    listed
      .filter((each) => isBackup(each, name))
      .map((each) => ({ containerId: each.Id, container: primaryContainerName(each) }))
  const selected = names.flatMap((name) => {
    try {
      const node = resolveNode(nodes, name, { byHostName: false })
      return [...backupsOf(node.container), node]
    } catch (error) {
      if (!(error instanceof CommandError && error.code === 'no-node')) throw error
      const backups = backupsOf(name)
      if (backups.length > 0) return backups
      if (!force) throw error
      context.err.line(`no node ${name} on this engine`)
      return []
    }
  })
  return [...new Map(selected.map((node) => [node.containerId, node])).values()]
}

/** The command would die with the node before anything is removed. */
const selfRemovalError = ({ container }: NodeContainer): CommandError =>
  new CommandError('usage', `remove ${container}: a node cannot remove itself`, {
    hint: `on its host: serfnode rm ${container}`,
  })
