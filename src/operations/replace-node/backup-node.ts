import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { pause } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { removeHelpers, removeNode } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { markLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import type { UndoLog } from '../deploy/undo-log.ts'
import { nodeStopTimeoutS } from '../run-node/stop-timeout.ts'

const BACKUP_SUFFIX = '_before'
/** Ten seconds in total; after that the successor takes other ports. */
const RELAY_POLL_COUNT = 100
const RELAY_POLL_MS = 100

/**
 * Stops a node that is about to be replaced, and renames it and its children to free their names.
 * Resolves to a function that removes the backup; until then, `undo` can restore it.
 */
export const backUpNode = async (
  docker: Docker,
  { id, name }: { id: string; name: string },
  undo: UndoLog,
): Promise<() => Promise<void>> => {
  const timeoutS = await nodeStopTimeoutS(docker, { containerId: id })
  undo.add(`node ${name}`, () => docker.startContainer(id))
  await stopNodeContainer(docker, id, timeoutS)
  await removeRelay(docker, id)
  const children = await inspectChildren(docker, id)
  // Mark the children's anonymous volumes so that the new node's children inherit them.
  for (const child of children) await markLeftoverVolumes(docker, toObservedContainer(child))
  const containerIds = [id, ...children.map(({ Id }) => Id)]
  for (const containerId of containerIds) {
    const originalName = (await docker.inspectContainer(containerId)).Name.slice(1)
    undo.add(`container ${originalName}`, () => docker.renameContainer(containerId, originalName))
    await docker.renameContainer(containerId, `${originalName}${BACKUP_SUFFIX}`)
  }
  return () => removeNode(docker, id, { volumes: false })
}

/**
 * The relay exits with its node, but holds the ports that the successor needs until Docker removes
 * it.
 */
const removeRelay = async (docker: Docker, node: string): Promise<void> => {
  for (let attempt = 0; attempt < RELAY_POLL_COUNT; attempt++) {
    if ((await removeHelpers(docker, node)) === 0) return
    await pause(RELAY_POLL_MS)
  }
}

/**
 * Cleans up after an interrupted run: restores the names of a backed-up node, or removes it if it
 * has a successor. Resolves to the container that now has the name.
 */
export const recoverBackup = async (
  docker: Docker,
  name: string,
  successor: ContainerInspect | undefined,
): Promise<ContainerInspect | undefined> => {
  const backup = await inspectIfExists(docker, `${name}${BACKUP_SUFFIX}`)
  // A running container is not a backup; its name just happens to have the suffix.
  if (!backup || backup.State.Running || backup.Config.Labels[LABEL.deployed] === undefined)
    return successor
  if (successor) {
    await removeNode(docker, backup.Id, { volumes: false })
    return successor
  }
  // Rename the node last: if this is interrupted too, the next run finds the children through it.
  for (const { Id, Name } of [...(await inspectChildren(docker, backup.Id)), backup]) {
    if (Name.endsWith(BACKUP_SUFFIX))
      await docker.renameContainer(Id, Name.slice(1, -BACKUP_SUFFIX.length))
  }
  return docker.inspectContainer(backup.Id)
}
