import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import { childContainerName, LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import { ignoreNotFound, stopAndRemoveContainer } from '../remove-container.ts'
import type { TaskOwner } from './task.ts'

/**
 * Frees a container name that a task needs. An orphaned child is removed, and its volumes pass to
 * `owner`. A child whose node was renamed is renamed to match. Any other container stays, and this
 * rejects with TaskError `name-taken`.
 */
export const freeContainerName = async (
  docker: RuntimeDocker,
  name: string,
  owner: TaskOwner,
): Promise<void> => {
  const namesake = await inspectIfExists(docker, name)
  if (!namesake) return
  const {
    [LABEL.owner]: parentId,
    [LABEL.child]: child,
    [LABEL.node]: node,
  } = namesake.Config.Labels
  const nameTaken = (by: string) =>
    new TaskError('name-taken', `the container name ${name} is used by ${by}`)
  if (!parentId || !child)
    throw nameTaken('another container; choose another name, or rename that one')
  // Our own container will show up in the next observation.
  if (parentId === owner.containerId) return
  const parent = await inspectIfExists(docker, parentId)
  if (!parent) {
    return stopAndRemoveContainer(docker, toObservedContainer(namesake), {
      scope: owner.volumeScope,
    })
  }
  const matchingName = childContainerName(child, parent.Name.replace(/^\//, ''))
  if (matchingName === name) throw nameTaken(`a child of node ${node}, which still exists`)
  await renameWithFallback(docker, namesake.Id, matchingName)
}

const renameWithFallback = async (
  docker: RuntimeDocker,
  id: string,
  name: string,
): Promise<void> => {
  try {
    await ignoreNotFound(docker.renameContainer(id, name))
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
    await ignoreNotFound(docker.renameContainer(id, `${name}_${id.slice(0, 6)}`))
  }
}
