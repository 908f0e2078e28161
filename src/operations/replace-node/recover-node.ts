// Finishes or undoes the replacement of a node whose command was killed.

import { runsServices } from '../../connect/nodes/find-host.ts'
import { listNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { waitUntilUp } from '../run-node/wait-until-up.ts'
import { watchChildren } from '../run-node/watch-children.ts'
import { withdrawAnnouncement } from './announce-replacement.ts'
import { discardNode, restoreNode, stopNode } from './backup-node.ts'
import { findBackups, findNamed, findUnfinished, listLeftovers } from './leftovers.ts'
import { withNodeLock } from './node-lock.ts'
import type { NodeSession } from './session.ts'
import { removeBackups, takeOver } from './take-over.ts'

/** Runs `action` while no other command changes the node `name`, and no change is half done. */
export const withRecoveredNode = <T>(
  { name, image }: { name: string; image: string },
  session: NodeSession,
  action: () => Promise<T>,
): Promise<T> =>
  withNodeLock({ name, image }, session, async () => {
    await recover(name, session)
    return action()
  })

/** For a command that has seen a `leftover`, and may have no other reason to take the lock. */
export const recoverNode = async (
  name: string,
  leftover: ContainerSummary,
  session: NodeSession,
): Promise<void> => {
  const { docker } = session
  const node = await inspectIfExists(docker, leftover.Id)
  if (!node) return
  // Containerd's image store may drop an image whose name another one has taken.
  const image = (await docker.inspectImage(node.Config.Image))?.Id ?? node.Image
  await withNodeLock({ name, image }, session, () => recover(name, session))
}

const recover = async (name: string, session: NodeSession): Promise<void> => {
  const { docker, progress } = session
  const nodes = await listNodes(docker)
  if (listLeftovers(nodes, name).length === 0) return
  progress.update(`recovering the node ${name} after an interrupted command`)
  const backupIds = findBackups(nodes, name).map(({ Id }) => Id)
  const [newestId, ...olderIds] = backupIds
  if (newestId === undefined) {
    const unfinished = findUnfinished(nodes, name)
    if (unfinished) await discardNode(docker, unfinished.Id)
  } else if (await resume(findNamed(nodes, name), name, backupIds, session)) {
    await removeBackups(backupIds, session)
  } else {
    await removeBackups(olderIds, session)
    if (await restoreNode(docker, newestId, name)) await settle(newestId, session)
  }
  await withdrawAnnouncement(docker, name)
  progress.done()
}

/** Whether the successor works. It may have served for long, so it is preferred to the backup. */
const resume = async (
  successor: ContainerSummary | undefined,
  name: string,
  backupIds: readonly string[],
  session: NodeSession,
): Promise<boolean> => {
  // One that has never started may lack its token.
  if (!successor || successor.State === 'created') return false
  for (const id of backupIds) await stopNode(session.docker, id)
  await session.docker.startContainer(successor.Id).catch(() => {
    // It then counts as exited.
  })
  const requiresChildren = !runsServices(await session.docker.inspectContainer(successor.Id))
  try {
    await takeOver({ id: successor.Id, name, requiresChildren }, backupIds, session)
    return true
  } catch (error) {
    // A failure of the engine, or Ctrl-C, says nothing about the successor.
    if (!(error instanceof CommandError)) throw error
    warn(session.err, `restoring the old node: ${describeError(error)}`)
    return false
  }
}

/** The replacement that follows asks the node for its token, and whether its children are up. */
const settle = async (id: string, session: NodeSession): Promise<void> => {
  const { docker, timeoutMs, progress, signal } = session
  if ((await waitUntilUp(docker, id, session)).type === 'up')
    await watchChildren(docker, id, { timeoutMs, stopOnFailure: true, progress, signal })
  signal.throwIfAborted()
}
