import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { pause } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { removeHelpers, removeNode } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { markLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { nodeStopTimeoutS } from '../engine/stop-timeout.ts'
import type { UndoLog } from './undo-log.ts'

const ASIDE = '_before'
/** Ten seconds in all; then the successor takes other ports. */
const RELAY_LOOKS = 100
const RELAY_MS = 100

/**
 * Stops a node that is to be replaced, and frees its container name and those of its children.
 * Resolves to a function that removes it. Until then it can be brought back as it was.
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
  // The children of the new node go on with them.
  for (const child of children) await markLeftoverVolumes(docker, toObservedContainer(child))
  const all = [id, ...children.map(({ Id }) => Id)]
  for (const one of all) {
    const now = (await docker.inspectContainer(one)).Name.slice(1)
    undo.add(`container ${now}`, () => docker.renameContainer(one, now))
    await docker.renameContainer(one, `${now}${ASIDE}`)
  }
  return () => removeNode(docker, id, { volumes: false })
}

/** It ends with its node, but holds the ports that the successor wants until the engine has removed it. */
const removeRelay = async (docker: Docker, node: string): Promise<void> => {
  for (let looks = 0; looks < RELAY_LOOKS; looks++) {
    if ((await removeHelpers(docker, node)) === 0) return
    await pause(RELAY_MS)
  }
}

/**
 * Cleans up after an interrupted run: a node that is still set aside gets its names back, or is
 * removed when there is a successor. Resolves to the one that has the name now.
 */
export const recoverBackup = async (
  docker: Docker,
  name: string,
  successor: ContainerInspect | undefined,
): Promise<ContainerInspect | undefined> => {
  const old = await inspectIfExists(docker, `${name}${ASIDE}`)
  // A running node was never set aside: it just has such a name.
  if (!old || old.State.Running || old.Config.Labels[LABEL.deployed] === undefined) return successor
  if (successor) {
    await removeNode(docker, old.Id, { volumes: false })
    return successor
  }
  // The node comes last: by its name the next run would find the others.
  for (const { Id, Name } of [...(await inspectChildren(docker, old.Id)), old]) {
    if (Name.endsWith(ASIDE)) await docker.renameContainer(Id, Name.slice(1, -ASIDE.length))
  }
  return docker.inspectContainer(old.Id)
}
