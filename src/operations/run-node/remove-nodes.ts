import { runsServices } from '../../connect/nodes/find-host.ts'
import { findNodes, type NodeOnEngine, resolveNode } from '../../connect/nodes/nodes.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import type { OperationContext } from '../context.ts'
import { HOST_NODE } from '../hosts/host-node.ts'
import { nodeStopTimeoutS } from './stop-timeout.ts'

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
  const nodes = await findNodes(docker, names)
  const selected = new Set<NodeOnEngine>()
  for (const name of names) {
    try {
      selected.add(resolveNode(nodes, name, { byHostName: false }))
    } catch (error) {
      const isMissing = error instanceof CommandError && error.code === 'no-node'
      if (!force || !isMissing) throw error
      context.err.line(`no node ${name} on this engine`)
    }
  }
  const selfId = context.inNode ? await getSelfContainerId(docker) : undefined
  for (const node of selected) if (node.containerId === selfId) throw selfRemovalError(node)
  const containers = await Promise.all(
    [...selected].map(({ containerId }) => inspectIfExists(docker, containerId)),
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

/** The command would die with the node before anything is removed. */
const selfRemovalError = ({ container }: NodeOnEngine): CommandError =>
  new CommandError('usage', `remove ${container}: a node cannot remove itself`, {
    hint: `on its host: serfnode rm ${container}`,
  })
