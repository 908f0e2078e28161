import type { Docker } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { inheritedVolumes, LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import {
  findSharedVolume,
  ignoreNotFound,
  type RemovalDocker,
  stopAndRemoveContainer,
} from '../remove-container.ts'
import { removeFoundingMarkers } from '../volumes/founding-marker.ts'
import {
  findLeftoverVolumes,
  markLeftoverVolumes,
  removeStaleMarkers,
} from '../volumes/leftover-volumes.ts'
import { nodeVolumeScope } from '../volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'
import { inspectChildren } from './observe-children.ts'
import { stopNodeContainer } from './stop-node-container.ts'

type RemoveNodeOptions = {
  /** Also remove the anonymous volumes that hold data. The one at /serfnode is always removed. */
  volumes: boolean
  /** How long the node has to stop its children and leave the cluster. Default: 10. */
  timeoutS?: number
  /** Called with the name of each removed container. */
  onRemoved?: (container: string) => void
}

/**
 * Stops the node `id`, which stops its children and leaves the cluster. Then removes the children,
 * newest first, and the node. Containers that are already gone are ignored.
 */
export const removeNode = async (
  docker: RemovalDocker & Pick<Docker, 'listVolumes' | 'exec'>,
  id: string,
  { volumes, timeoutS = 10, onRemoved }: RemoveNodeOptions,
): Promise<void> => {
  const inspect = await docker.inspectContainer(id)
  const node = toObservedContainer(inspect)
  const scope = nodeVolumeScope(inspect)
  await stopNodeContainer(docker, node.id, timeoutS)
  await removeHelpers(docker, node.id)

  const children = (await inspectChildren(docker, node.id)).map(toObservedContainer).reverse()
  for (const child of children) {
    await stopAndRemoveContainer(docker, child, { volumes: volumes ? 'remove' : 'keep' })
    onRemoved?.(child.name)
  }

  if (!volumes) await markLeftoverVolumes(docker, node, { scope })
  await ignoreNotFound(docker.removeContainer(node.id, { force: true, volumes }))
  onRemoved?.(node.name)
  // These volumes were in use by other containers until now.
  const mounted = [node, ...children].flatMap(({ borrowedVolumes, labels }) => [
    ...borrowedVolumes,
    ...inheritedVolumes(labels),
  ])
  const removable = new Set([findSharedVolume(node) ?? [], volumes ? mounted : []].flat())
  for (const name of removable) await removeVolumeIfFree(docker, name)
  if (!volumes) return
  await removeLeftoverVolumes(docker, scope)
  await removeFoundingMarkers(docker, scope)
  // Some volumes were removed with their containers, but their markers were not.
  await removeStaleMarkers(docker, await docker.listVolumes(), new Set())
}

/**
 * Removes a node's helpers and resolves to their number. The engine would remove them by itself,
 * but Podman refuses to remove the node until then.
 */
export const removeHelpers = async (docker: RemovalDocker, owner: string): Promise<number> => {
  const labels = [`${LABEL.owner}=${owner}`, LABEL.helper]
  const helpers = await docker.listContainers({ all: true, labels })
  for (const { Id } of helpers) {
    await ignoreNotFound(docker.removeContainer(Id, { force: true, volumes: true }))
  }
  return helpers.length
}

/** Otherwise the next node of this name would inherit what earlier children have left. */
const removeLeftoverVolumes = async (
  docker: Pick<RuntimeDocker, 'listVolumes' | 'removeVolume'>,
  scope: string,
): Promise<void> => {
  const leftovers = findLeftoverVolumes(await docker.listVolumes())
  for (const { name, marker } of leftovers.filter((leftover) => leftover.scope === scope)) {
    await removeVolumeIfFree(docker, name)
    await removeVolumeIfFree(docker, marker)
  }
}
