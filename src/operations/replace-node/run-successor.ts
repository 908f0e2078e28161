import { findNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { Settings } from '../../spec/types.ts'
import { formatDockerRun, type NodeRunSpec } from '../run-node/docker-run-line.ts'
import { startNode } from '../run-node/start-node.ts'
import { areChildrenUp, fetchNodeStatus } from '../run-node/watch-children.ts'
import { findDroppedOptions } from './dropped-options.ts'
import { inheritAnonymousVolumes, inheritName, inheritToken } from './inherit.ts'
import { replaceNode } from './replace-node.ts'
import type { NodeSession } from './session.ts'

const TIMEOUT_HINT = 'to wait longer, add: --timeout 5m'

type SuccessorRequest = {
  node: NodeRunSpec & { name: string }
  settings: Settings
  /** Whether to wait until all children are up. */
  wait?: boolean | undefined
  /** The node to replace. */
  old: ContainerInspect | undefined
}

/**
 * Replaces a node with one from a command's options. If all children of the old node were up, those
 * of the new node must come up too.
 */
export const runSuccessor = async (
  { node, settings, wait = false, old }: SuccessorRequest,
  session: NodeSession,
): Promise<{ id: string; address: string }> => {
  const { docker, err } = session
  const { name } = node
  // The old node can be asked only while it is running.
  const status = old && (await fetchNodeStatus(docker, old.Id))
  const spec = old ? await inheritFrom(docker, old, node, settings) : node
  const start = async (): Promise<string> => {
    const { id, node: started } = await startNode(docker, spec, settings, old?.Id)
    // Users write the options of their own nodes, but not those of a host's.
    if (!settings.host) err.print(formatDockerRun(started))
    if (!old) return id
    const replaced = { old, wasDrained: status?.phase === 'drained' }
    for (const warning of await replacementWarnings(docker, replaced, started, settings))
      warn(err, warning)
    return id
  }
  const requiresChildren = wait || (old?.State.Running === true && areChildrenUp(status))
  return replaceNode(
    { name, oldId: old?.Id, start, requiresChildren, timeoutHint: TIMEOUT_HINT },
    session,
  )
}

const inheritFrom = async (
  docker: Docker,
  container: ContainerInspect,
  node: NodeRunSpec,
  settings: Settings,
): Promise<NodeRunSpec> => {
  const old = (await findNodes(docker, [node.name])).find(
    ({ containerId }) => containerId === container.Id,
  )
  const named = inheritName(node, { settings, old })
  return inheritAnonymousVolumes(await inheritToken(docker, named, { settings, old }), container)
}

/**
 * Warns about what the new node lacks, so that the user does not find out from an empty database.
 */
const replacementWarnings = async (
  docker: Docker,
  { old, wasDrained }: { old: ContainerInspect; wasDrained: boolean },
  node: NodeRunSpec,
  settings: Settings,
): Promise<string[]> => {
  const imageEnv = (await docker.inspectImage(old.Image))?.Config.Env ?? []
  const dropped = findDroppedOptions({ ...old, imageEnv }, node, settings).join(', ')
  const remedy = 'if the new one needs them, add them and run this command again'
  const drained = `the old node was drained, and the new one is not; to drain it: serfnode drain ${node.name}`
  return [
    ...(dropped === '' ? [] : [`only the old node had the options ${dropped}; ${remedy}`]),
    ...(wasDrained ? [drained] : []),
  ]
}
