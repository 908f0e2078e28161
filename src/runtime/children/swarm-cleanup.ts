import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { toObservedContainer } from '../observed-container.ts'
import { type RemovalDocker, stopAndRemoveContainer } from '../remove-container.ts'
import { inspectChildren } from './observe-children.ts'
import { removeOrphanedHelpers } from './orphaned-helpers.ts'
import { findOrphans, removeOrphans } from './orphans.ts'
import type { ParentNode } from './parent-node.ts'

/**
 * Removes the children and helpers that this cluster's Swarm tasks have left, now that the
 * container `task` has exited. Never rejects: the next node that starts removes whatever remains.
 */
export const cleanUpAfterSwarmTask = async (
  docker: RemovalDocker,
  { task, cluster }: { task: string; cluster: string },
  log: Logger,
): Promise<void> => {
  try {
    const orphans = await findOrphans(docker, task)
    const removable = orphans.filter(
      (orphan) => orphan.isFromSwarmTask && orphan.cluster === cluster,
    )
    await removeOrphans(docker, removable, log)
    await removeOrphanedHelpers(docker, { cluster, exitedTask: task }, log)
  } catch (error) {
    log.warn(
      { error: describeError(error) },
      'could not clean up the children of an exited Swarm task',
    )
  }
}

/**
 * Removes the children of a node that is a Swarm task, because Swarm never restarts a task. Their
 * volumes are kept for the next task in its slot. A child that cannot be removed is left to the
 * next node of the cluster.
 */
export const removeChildrenOfSwarmTask = async (
  docker: RemovalDocker,
  { containerId: nodeId, cluster }: Pick<ParentNode, 'containerId' | 'cluster'>,
  log: Logger,
): Promise<void> => {
  try {
    const children = (await inspectChildren(docker, nodeId)).map(toObservedContainer)
    // They have already had their grace period.
    const removals = children.map((child) =>
      stopAndRemoveContainer(docker, { ...child, stopTimeoutS: 0 }),
    )
    const failed = (await Promise.allSettled(removals)).find(({ status }) => status === 'rejected')
    if (failed?.status === 'rejected') throw failed.reason
    log.info({}, 'removed the children with their node')
  } catch (error) {
    log.warn({ error: describeError(error) }, 'could not remove the children with their node')
  }
  // This may be the last node on its host.
  await cleanUpAfterSwarmTask(docker, { task: nodeId, cluster }, log)
}
