import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { type ParentNode, toObservedContainer } from '../observed-container.ts'
import { type RemovalDocker, stopAndRemoveContainer } from '../remove-container.ts'
import { inspectChildren } from './observe-children.ts'
import { removeOrphanedHelpers } from './orphaned-helpers.ts'
import { findOrphans, removeOrphans } from './orphans.ts'

/**
 * Removes the children and helpers that tasks of Docker Swarm have left of this cluster, now that the container
 * `task` has ended. Never rejects; what cannot be removed waits for the next node that starts.
 */
export const cleanUpAfterSwarmTask = async (
  docker: Parameters<typeof removeOrphans>[0] & Pick<RuntimeDocker, 'listContainers'>,
  { task, cluster }: { task: string; cluster: string },
  log: Logger,
): Promise<void> => {
  try {
    const orphans = await findOrphans(docker, task)
    const left = orphans.filter((one) => one.isOfTask && one.cluster === cluster)
    await removeOrphans(docker, left, log)
    await removeOrphanedHelpers(docker, { cluster, ended: task }, log)
  } catch (error) {
    log.warn(
      { error: describeError(error) },
      'could not look for children that an ended task of Docker Swarm has left',
    )
  }
}

/**
 * Removes the children of a task of Docker Swarm, which starts none twice. Their volumes stay for
 * the next task in its place. One that cannot be removed is left to the next node of the cluster.
 */
export const removeChildrenOfSwarmTask = async (
  docker: RemovalDocker,
  { containerId: ownId, cluster }: Pick<ParentNode, 'containerId' | 'cluster'>,
  log: Logger,
): Promise<void> => {
  try {
    const children = (await inspectChildren(docker, ownId)).map(toObservedContainer)
    // They have had their grace.
    const removing = children.map((one) =>
      stopAndRemoveContainer(docker, { ...one, stopTimeoutS: 0 }),
    )
    const failed = (await Promise.allSettled(removing)).find(({ status }) => status === 'rejected')
    if (failed?.status === 'rejected') throw failed.reason
    log.info({}, 'removed the children with their node')
  } catch (error) {
    log.warn({ error: describeError(error) }, 'could not remove the children with their node')
  }
  // This may be the last node on its host.
  await cleanUpAfterSwarmTask(docker, { task: ownId, cluster }, log)
}
