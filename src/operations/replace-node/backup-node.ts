import { runsServices } from '../../connect/nodes/find-host.ts'
import { backupSuffix, listNodes } from '../../connect/nodes/nodes.ts'
import { isOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { pollUntil } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { removeHelpers, removeNode } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { markLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { nodeStopTimeoutS } from '../run-node/stop-timeout.ts'
import { findNamed } from './leftovers.ts'

/** After that the successor takes other ports. */
const RELAY_REMOVAL = { timeoutMs: 10_000, intervalMs: 100 }
/** Also for a host's node, which has no children to add to its time. */
const MIN_STOP_TIMEOUT_S = 10

/** Stops a node, and frees its ports: its relays exit with it, but hold them until they are removed. */
export const stopNode = async (docker: Docker, id: string): Promise<void> => {
  const timeoutS = await nodeStopTimeoutS(docker, { containerId: id })
  await stopNodeContainer(docker, id, Math.max(timeoutS, MIN_STOP_TIMEOUT_S))
  await pollUntil(async () => (await removeHelpers(docker, id)) === 0, RELAY_REMOVAL)
}

/** Renames the node `id` and its children, to free their names for a new node `name`. */
export const backUpNode = async (docker: Docker, id: string, name: string): Promise<void> => {
  const children = await inspectChildren(docker, id)
  // Mark the children's anonymous volumes so that the new node's children inherit them.
  for (const child of children) await markLeftoverVolumes(docker, toObservedContainer(child))
  const suffix = backupSuffix(id)
  await docker.renameContainer(id, `${name}${suffix}`)
  for (const { Id, Name } of children) await docker.renameContainer(Id, `${Name.slice(1)}${suffix}`)
}

/** Undoes a replacement of the node `id`, however far that or an earlier undo has come. Resolves to whether it runs. */
export const restoreNode = async (docker: Docker, id: string, name: string): Promise<boolean> => {
  // This comes first: if the old node is gone, its successor must stay.
  const node = await docker.inspectContainer(id)
  const { Name } = node
  if (Name.startsWith(`/${name}_before`)) {
    const successor = findNamed(await listNodes(docker), name)
    if (successor) await discardNode(docker, successor.Id)
    await restoreChildNames(docker, id, Name.slice(`/${name}`.length))
    // The node is last, because the next command finds the children through it.
    await docker.renameContainer(id, name)
  }
  // It was stopped for this, and other hosts may be upgraded by now.
  if (runsServices(node) && isOldNode(node)) return false
  await docker.startContainer(id)
  return true
}

/** The volumes stay, because the old and the new node share them, and so do their children. */
export const discardNode = async (docker: Docker, id: string): Promise<void> => {
  await stopNode(docker, id)
  await removeNode(docker, id, { volumes: false, timeoutS: 0 })
}

const restoreChildNames = async (docker: Docker, id: string, suffix: string): Promise<void> => {
  for (const { Id, Name } of await inspectChildren(docker, id)) {
    if (Name.endsWith(suffix)) await docker.renameContainer(Id, Name.slice(1, -suffix.length))
  }
}
