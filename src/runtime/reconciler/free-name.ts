import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { childContainerName } from '../children/child-container.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import { LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import { ignoreNotFound, stopAndRemoveContainer } from '../remove-container.ts'

/**
 * Frees a child's container name. A child of a node that is gone is removed, and its volumes stay for the
 * one of `home`; one of a node that was renamed gets the name that fits. Any other container stays, and
 * ChildError `name-taken` says whose it is.
 */
export const freeContainerName = async (
  docker: RuntimeDocker,
  name: string,
  { ownId, home }: { ownId: string; home: string },
): Promise<void> => {
  const holder = await inspectIfExists(docker, name)
  if (!holder) return
  const { [LABEL.owner]: owner, [LABEL.child]: child, [LABEL.node]: node } = holder.Config.Labels
  const taken = `the container name ${name} is used by`
  if (!owner || !child)
    throw new TaskError('name-taken', `${taken} another container; rename or remove that one`)
  // Ours comes into view with the next list.
  if (owner === ownId) return
  const ofHolder = await inspectIfExists(docker, owner)
  if (ofHolder) {
    const fitting = childContainerName(child, ofHolder.Name.replace(/^\//, ''))
    if (fitting === name)
      throw new TaskError('name-taken', `${taken} a child of node ${node}, which still exists`)
    return giveName(docker, holder.Id, fitting)
  }
  await stopAndRemoveContainer(docker, toObservedContainer(holder), { home })
}

const giveName = async (docker: RuntimeDocker, id: string, name: string): Promise<void> => {
  try {
    await ignoreNotFound(docker.renameContainer(id, name))
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
    await ignoreNotFound(docker.renameContainer(id, `${name}_${id.slice(0, 6)}`))
  }
}
