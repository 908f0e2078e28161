// When a container is removed, the engine forgets whose its anonymous volumes were, and a volume
// cannot be labelled afterwards. So each such volume gets a marker: an empty volume whose labels
// describe it.

import type { ContainerSummary, DockerVolume } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { getTaskId, LABEL } from '../labels.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import { childVolumeScope, type OwnedVolume } from './owned-volumes.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

/** An anonymous volume whose container was removed. */
export type LeftoverVolume = OwnedVolume & {
  /** The name of its marker. */
  marker: string
  /** See `nodeVolumeScope`. */
  scope: string
  /** The id of its task. Absent if the volume belonged to the node's own container. */
  child?: string
  node: string
  cluster: string
  /** When it was last in use, in Unix ms. */
  usedAt: number
}

type VolumeUser = Pick<
  ObservedContainer,
  'id' | 'labels' | 'status' | 'finishedAt' | 'ownedVolumes'
>

/** Reads the markers among `volumes` whose volume still exists, most recently used first. */
export const findLeftoverVolumes = (volumes: readonly DockerVolume[]): LeftoverVolume[] => {
  const existing = new Set(volumes.map(({ Name }) => Name))
  return volumes
    .flatMap(({ Name: marker, Labels }) => {
      const { [LABEL.left]: name, [LABEL.target]: target } = Labels
      const child = getTaskId(Labels)
      if (name === undefined || target === undefined || !existing.has(name)) return []
      return {
        marker,
        name,
        target,
        byImage: Labels[LABEL.byImage] !== undefined,
        scope: Labels[LABEL.nodeContainer] ?? '',
        ...(child !== undefined && { child }),
        node: Labels[LABEL.node] ?? '',
        cluster: Labels[LABEL.cluster] ?? '',
        usedAt: Number(Labels[LABEL.usedAt] ?? 0),
      }
    })
    .sort((a, b) => b.usedAt - a.usedAt || (a.marker < b.marker ? -1 : 1))
}

/**
 * Writes markers for a container's volumes before it is removed. Skips those that a successor
 * already mounts.
 */
export const markLeftoverVolumes = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'createVolume' | 'removeVolume'>,
  container: VolumeUser,
  options: { scope?: string | undefined; volumes?: readonly OwnedVolume[] } = {},
): Promise<void> => {
  const { scope = childVolumeScope(container.labels), volumes = container.ownedVolumes } = options
  if (volumes.length === 0) return
  const inherited = findSuccessorVolumes(await docker.listContainers({ all: true }), container)
  const now = Date.now()
  for (const volume of volumes.filter(({ name }) => !inherited.has(name))) {
    const { name, labels } = toMarker(container, volume, { scope, now })
    // Creating a volume that exists would keep its old labels.
    await removeVolumeIfFree(docker, name)
    await docker.createVolume(name, { labels, survivesPrune: LABEL.replica in labels })
  }
}

const toMarker = (
  container: VolumeUser,
  { name, target, byImage }: OwnedVolume,
  { scope, now }: { scope: string; now: number },
): { name: string; labels: Record<string, string> } => {
  const { [LABEL.node]: node, [LABEL.cluster]: cluster, [LABEL.child]: child } = container.labels
  const taskId = getTaskId(container.labels)
  const taskLabel = child === undefined ? LABEL.replica : LABEL.child
  return {
    name: [scope, taskId?.replaceAll('/', '-'), 'left', name.slice(0, 12)]
      .filter((part) => part !== undefined)
      .join('_'),
    labels: {
      [LABEL.left]: name,
      [LABEL.target]: target,
      [LABEL.nodeContainer]: scope,
      ...(taskId !== undefined && { [taskLabel]: taskId }),
      ...(node !== undefined && { [LABEL.node]: node }),
      ...(cluster !== undefined && { [LABEL.cluster]: cluster }),
      ...(byImage && { [LABEL.byImage]: '1' }),
      [LABEL.usedAt]: String(lastUsedAt(container, now)),
    },
  }
}

/** When the container last had a process, in Unix ms; 0 for never. */
export const lastUsedAt = (
  { status, finishedAt }: Pick<ObservedContainer, 'status' | 'finishedAt'>,
  now: number,
): number => (isUp({ status }) || status === 'paused' ? now : finishedAt)

/**
 * The volumes of the same task's other containers, on any node. For a node, those of the other
 * nodes.
 */
const findSuccessorVolumes = (
  containers: readonly ContainerSummary[],
  { id, labels }: VolumeUser,
): Set<string | undefined> => {
  const taskId = getTaskId(labels)
  const successors = containers.filter(
    ({ Id, Labels }) =>
      Id !== id &&
      getTaskId(Labels) === taskId &&
      (taskId !== undefined || Labels[LABEL.image] !== undefined) &&
      Labels[LABEL.helper] === undefined,
  )
  return new Set(successors.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name)))
}

/** Removes the markers of volumes that are `mounted` again or no longer exist. */
export const removeStaleMarkers = async (
  docker: Pick<RuntimeDocker, 'removeVolume'>,
  volumes: readonly DockerVolume[],
  mounted: ReadonlySet<string>,
): Promise<void> => {
  const existing = new Set(volumes.map(({ Name }) => Name))
  for (const { Name, Labels } of volumes) {
    const marked = Labels[LABEL.left]
    if (marked === undefined || (existing.has(marked) && !mounted.has(marked))) continue
    await removeVolumeIfFree(docker, Name)
  }
}
