import type { ContainerSummary, DockerVolume } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { getTaskId, LABEL } from '../labels.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import { childVolumeScope, type OwnedVolume } from './owned-volumes.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

/**
 * An anonymous volume whose container was removed. The engine forgets whose it was and gives a volume no
 * labels afterwards, so a note says it: an empty volume that has only labels.
 */
export type LeftoverVolume = OwnedVolume & {
  /** The name of the note. */
  note: string
  /** See `homeOfNode`. */
  home: string
  /** Absent: the node's own container had it. */
  child?: string
  node: string
  cluster: string
  /** Unix ms. */
  usedAt: number
}

type Noting = Pick<RuntimeDocker, 'listContainers' | 'createVolume' | 'removeVolume'>

/** The notes among all volumes of the engine whose volume is still there, the last used first. */
export const findLeftoverVolumes = (all: readonly DockerVolume[]): LeftoverVolume[] => {
  const there = new Set(all.map(({ Name }) => Name))
  return all
    .flatMap(({ Name: note, Labels }) => {
      const { [LABEL.left]: name, [LABEL.target]: target } = Labels
      const child = getTaskId(Labels)
      if (name === undefined || target === undefined || !there.has(name)) return []
      return {
        note,
        name,
        target,
        byImage: Labels[LABEL.byImage] !== undefined,
        home: Labels[LABEL.nodeContainer] ?? '',
        ...(child !== undefined && { child }),
        node: Labels[LABEL.node] ?? '',
        cluster: Labels[LABEL.cluster] ?? '',
        usedAt: Number(Labels[LABEL.usedAt] ?? 0),
      }
    })
    .sort((a, b) => b.usedAt - a.usedAt || (a.note < b.note ? -1 : 1))
}

/** What is noted of the volumes `own` of a container before it goes: the notes' names and labels. */
export const toMarkers = (
  { labels, ...container }: Pick<ObservedContainer, 'labels' | 'status' | 'finishedAt'>,
  own: readonly OwnedVolume[],
  { home, now }: { home: string; now: number },
): { name: string; labels: Record<string, string> }[] => {
  const { [LABEL.node]: node, [LABEL.cluster]: cluster } = labels
  const child = getTaskId(labels)
  const key = labels[LABEL.child] === undefined ? LABEL.replica : LABEL.child
  return own.map(({ name, target, byImage }) => ({
    name: [home, child?.replaceAll('/', '-'), 'left', name.slice(0, 12)]
      .filter((part) => part !== undefined)
      .join('_'),
    labels: {
      [LABEL.left]: name,
      [LABEL.target]: target,
      [LABEL.nodeContainer]: home,
      ...(child !== undefined && { [key]: child }),
      ...(node !== undefined && { [LABEL.node]: node }),
      ...(cluster !== undefined && { [LABEL.cluster]: cluster }),
      ...(byImage && { [LABEL.byImage]: '1' }),
      [LABEL.usedAt]: String(lastUsedAt(container, now)),
    },
  }))
}

/** Unix ms at which the container last had a process; 0 for never. */
export const lastUsedAt = (
  { status, finishedAt }: Pick<ObservedContainer, 'status' | 'finishedAt'>,
  now: number,
): number => (isUp({ status }) || status === 'paused' ? now : finishedAt)

/**
 * Notes whose the volumes of a container are, before it is removed without them. Not of those that its
 * successor has already.
 */
export const markLeftoverVolumes = async (
  docker: Noting,
  container: ObservedContainer,
  { home = childVolumeScope(container.labels), own = container.own }: NoteOptions = {},
): Promise<void> => {
  if (own.length === 0) return
  const taken = volumesOfSuccessors(await docker.listContainers({ all: true }), container)
  const free = own.filter(({ name }) => !taken.has(name))
  for (const { name, labels } of toMarkers(container, free, { home, now: Date.now() })) {
    // The engine would keep the labels of an older one.
    await removeVolumeIfFree(docker, name)
    await docker.createVolume(name, { labels })
  }
}

type NoteOptions = { home?: string | undefined; own?: readonly OwnedVolume[] }

/** What the same child has in other containers, of whatever node; or other nodes, when it is none. */
const volumesOfSuccessors = (
  all: readonly ContainerSummary[],
  { id, labels }: Pick<ObservedContainer, 'id' | 'labels'>,
): Set<string | undefined> => {
  const child = getTaskId(labels)
  const successors = all.filter(
    ({ Id, Labels }) =>
      Id !== id &&
      getTaskId(Labels) === child &&
      (child !== undefined || Labels[LABEL.image] !== undefined) &&
      Labels[LABEL.helper] === undefined,
  )
  return new Set(successors.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name)))
}

/** Removes the notes about `volumes`, which a container has again, and about those that are gone. */
export const removeStaleMarkers = async (
  docker: Pick<RuntimeDocker, 'removeVolume'>,
  all: readonly DockerVolume[],
  volumes: ReadonlySet<string>,
): Promise<void> => {
  const there = new Set(all.map(({ Name }) => Name))
  for (const { Name, Labels } of all) {
    const about = Labels[LABEL.left]
    if (about === undefined || (there.has(about) && !volumes.has(about))) continue
    await removeVolumeIfFree(docker, Name)
  }
}
