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

export type RemoveNodeOptions = {
  /** Also the anonymous volumes that hold data; the one at /serfnode goes in any case. */
  volumes: boolean
  /** Seconds the node has to stop its children and leave; default 10. */
  timeoutS?: number
  /** Told the name of each container when it is gone. */
  onRemoved?: (container: string) => void
}

/**
 * Stops the node `id`, which stops its children and leaves the cluster, and removes both: the
 * children first, the last made first. What is gone already is no error.
 */
export const removeNode = async (
  docker: RemovalDocker & Pick<Docker, 'listVolumes' | 'exec'>,
  id: string,
  { volumes, timeoutS = 10, onRemoved }: RemoveNodeOptions,
): Promise<void> => {
  const inspect = await docker.inspectContainer(id)
  const node = toObservedContainer(inspect)
  const home = nodeVolumeScope(inspect)
  await stopNodeContainer(docker, node.id, timeoutS)
  await removeHelpers(docker, node.id)

  const children = (await inspectChildren(docker, node.id)).map(toObservedContainer).reverse()
  for (const child of children) {
    await stopAndRemoveContainer(docker, child, { volumes: volumes ? 'remove' : 'keep' })
    onRemoved?.(child.name)
  }

  if (!volumes) await markLeftoverVolumes(docker, node, { home })
  await ignoreNotFound(docker.removeContainer(node.id, { force: true, volumes }))
  onRemoved?.(node.name)
  // Until now others had them, too.
  const mounted = [node, ...children].flatMap(({ borrowed, labels }) => [
    ...borrowed,
    ...inheritedVolumes(labels),
  ])
  const going = new Set([findSharedVolume(node) ?? [], volumes ? mounted : []].flat())
  for (const name of going) await removeVolumeIfFree(docker, name)
  if (!volumes) return
  await removeLeft(docker, home)
  await removeFoundingMarkers(docker, home)
  // Those about volumes that went with their containers.
  await removeStaleMarkers(docker, await docker.listVolumes(), new Set())
}

/**
 * The engine removes them by itself, but Podman refuses to remove the node until it has. Resolves to how many
 * there were.
 */
export const removeHelpers = async (docker: RemovalDocker, owner: string): Promise<number> => {
  const labels = [`${LABEL.owner}=${owner}`, LABEL.helper]
  const helpers = await docker.listContainers({ all: true, labels })
  for (const { Id } of helpers) {
    await ignoreNotFound(docker.removeContainer(Id, { force: true, volumes: true }))
  }
  return helpers.length
}

/** What earlier containers of the node's children have left: the next node of the name would get it. */
const removeLeft = async (
  docker: Pick<RuntimeDocker, 'listVolumes' | 'removeVolume'>,
  home: string,
): Promise<void> => {
  const left = findLeftoverVolumes(await docker.listVolumes()).filter((one) => one.home === home)
  for (const { name, note } of left) {
    await removeVolumeIfFree(docker, name)
    await removeVolumeIfFree(docker, note)
  }
}
