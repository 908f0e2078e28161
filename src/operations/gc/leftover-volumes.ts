import { findHostNode } from '../../connect/nodes/find-host.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary, Docker, DockerVolume } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { LABEL, swarmTaskSlot } from '../../runtime/labels.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { findFoundingMarkers } from '../../runtime/volumes/founding-marker.ts'
import { findLeftoverVolumes, type LeftoverVolume } from '../../runtime/volumes/leftover-volumes.ts'
import { childVolumeScope, SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'

/** A volume that a removed container left behind, as `gc --volumes` lists it. */
export type CollectableVolume = {
  volume: string
  /** The container name of the node that owned it. `child` is absent for the node's own volumes. */
  node: string
  child?: string
  /** Where it was mounted. Empty for a marker volume, which is never mounted. */
  target: string
  cluster: string
  /** True if the node exists but the child does not: the node may be about to recreate it. */
  isAwaited: boolean
  /** The marker volumes that describe it, which are removed with it. */
  markers: string[]
}

/**
 * Selects the volumes that removed containers left behind. `dangling` names those that no container
 * uses.
 */
const selectLeftovers = (
  volumes: readonly DockerVolume[],
  dangling: ReadonlySet<string>,
  containers: readonly ContainerSummary[],
  hasHostNode: boolean,
): CollectableVolume[] => {
  const nodes = new Set(
    containers.flatMap((container) =>
      [primaryContainerName(container), swarmTaskSlot(container.Labels) ?? []].flat(),
    ),
  )
  // The volumes of replicas have this scope, whatever the host's node is called.
  if (hasHostNode) nodes.add(HOST_VOLUME_SCOPE)
  const children = new Set(
    containers.map(({ Labels }) => `${Labels[LABEL.child]} of ${childVolumeScope(Labels)}`),
  )
  const byName = new Map<string, CollectableVolume>()
  for (const leftover of findLeftoverVolumes(volumes).sort(childrenFirst)) {
    const { name: volume, marker, scope: node, child, target, cluster } = leftover
    const existing = byName.get(volume)
    existing?.markers.push(marker)
    if (existing || !dangling.has(volume)) continue
    const isAwaited = child !== undefined && nodes.has(node) && !children.has(`${child} of ${node}`)
    const owner = { node, ...(child !== undefined && { child }) }
    byName.set(volume, { volume, ...owner, target, cluster, isAwaited, markers: [marker] })
  }
  const foundingMarkers = findFoundingMarkers(volumes).filter(({ scope }) => !nodes.has(scope))
  return [
    ...byName.values(),
    ...foundingMarkers.map(({ name: volume, scope: node, cluster }) => {
      return { volume, node, target: '', cluster, isAwaited: false, markers: [] }
    }),
  ]
}

/** A child's volume may also be recorded as its node's; the child's record is the more precise. */
const childrenFirst = (a: LeftoverVolume, b: LeftoverVolume): number =>
  Number(a.child === undefined) - Number(b.child === undefined)

export const findLeftovers = async (
  docker: Pick<Docker, 'listVolumes' | 'listContainers' | 'inspectContainer'>,
): Promise<CollectableVolume[]> => {
  const volumes = await docker.listVolumes()
  if (findLeftoverVolumes(volumes).length + findFoundingMarkers(volumes).length === 0) return []
  const dangling = await docker.listVolumes({ dangling: true })
  const containers = await docker.listContainers({ all: true })
  const hasHostNode = (await findHostNode(docker)) !== undefined
  return selectLeftovers(
    volumes,
    new Set(dangling.map(({ Name }) => Name)),
    containers,
    hasHostNode,
  )
}

/** Resolves to the reason if the volume was not removed. A volume that is in use again is kept. */
export const removeLeftover = async (
  docker: Pick<Docker, 'removeVolume'>,
  { volume, markers }: CollectableVolume,
): Promise<string | undefined> => {
  try {
    if (!(await removeVolumeIfFree(docker, volume))) return 'a container is using it again'
    for (const note of markers) await removeVolumeIfFree(docker, note)
    return undefined
  } catch (error) {
    return describeError(error)
  }
}

export const describeLeftover = ({ volume, node, child, target }: CollectableVolume): string => {
  const owner = child === undefined ? `node ${node}` : `child ${child} of node ${node}`
  if (target === '')
    return `volume ${volume} (marks that the database cluster of ${owner} is already initialized)`
  if (target === SHARED_DIR)
    return `volume ${volume} (files that ${owner} shared with its children)`
  return `volume ${volume} (data of ${owner}, at ${target})`
}

/** A volume in the output of `gc --volumes --json`. */
type CollectedVolume = Pick<CollectableVolume, 'volume' | 'node' | 'child' | 'target'> & {
  removed: boolean
  error?: string
}

export const removeVolumes = (
  docker: Docker,
  removable: readonly CollectableVolume[],
): Promise<CollectedVolume[]> =>
  Promise.all(
    removable.map(async (leftover) => {
      const error = await removeLeftover(docker, leftover)
      return {
        ...toCollectedVolume(leftover),
        removed: error === undefined,
        ...(error !== undefined && { error }),
      }
    }),
  )

export const toCollectedVolume = ({
  volume,
  node,
  child,
  target,
}: CollectableVolume): CollectedVolume => ({
  volume,
  node,
  ...(child !== undefined && { child }),
  target,
  removed: false,
})
