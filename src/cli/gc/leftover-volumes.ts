import type { ContainerSummary, Docker, DockerVolume } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { swarmTaskSlot } from '../../runtime/swarm-task.ts'
import { findFoundingMarkers } from '../../runtime/volumes/founding-marker.ts'
import { findLeftoverVolumes, type LeftoverVolume } from '../../runtime/volumes/leftover-volumes.ts'
import { childVolumeScope, SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import { primaryContainerName } from '../engine/nodes.ts'

/** A volume with data that no container has, as `gc --volumes --json` prints it. */
export type LeftOver = {
  volume: string
  /** The container name of the node whose it was, and its child, unless the node itself had it. */
  node: string
  child?: string
  /** Where it was mounted; empty: nowhere, since it is only a note. */
  target: string
  cluster: string
  /** Its node is there and has no container of that child: it may be about to make one. */
  isAwaited: boolean
  notes: string[]
}

/** What removed containers have left; `dangling`: the volumes that no container has. */
export const selectLeftovers = (
  all: readonly DockerVolume[],
  dangling: ReadonlySet<string>,
  containers: readonly ContainerSummary[],
): LeftOver[] => {
  const nodes = new Set(
    containers.flatMap((one) =>
      [primaryContainerName(one), swarmTaskSlot(one.Labels) ?? []].flat(),
    ),
  )
  const children = new Set(
    containers.map(({ Labels }) => `${Labels[LABEL.child]} of ${childVolumeScope(Labels)}`),
  )
  const found = new Map<string, LeftOver>()
  for (const one of findLeftoverVolumes(all).sort(childrenFirst)) {
    const { name: volume, note, home: node, child, target, cluster } = one
    const known = found.get(volume)
    known?.notes.push(note)
    if (known || !dangling.has(volume)) continue
    const isAwaited = child !== undefined && nodes.has(node) && !children.has(`${child} of ${node}`)
    const whose = { node, ...(child !== undefined && { child }) }
    found.set(volume, { volume, ...whose, target, cluster, isAwaited, notes: [note] })
  }
  const founded = findFoundingMarkers(all).filter(({ home }) => !nodes.has(home))
  return [
    ...found.values(),
    ...founded.map(({ name: volume, home: node, cluster }) => {
      return { volume, node, target: '', cluster, isAwaited: false, notes: [] }
    }),
  ]
}

/** A child's volume may be known as one of its node, too. */
const childrenFirst = (a: LeftoverVolume, b: LeftoverVolume): number =>
  Number(a.child === undefined) - Number(b.child === undefined)

export const findLeftovers = async (
  docker: Pick<Docker, 'listVolumes' | 'listContainers'>,
): Promise<LeftOver[]> => {
  const all = await docker.listVolumes()
  if (findLeftoverVolumes(all).length + findFoundingMarkers(all).length === 0) return []
  const dangling = await docker.listVolumes({ dangling: true })
  const containers = await docker.listContainers({ all: true })
  return selectLeftovers(all, new Set(dangling.map(({ Name }) => Name)), containers)
}

/** Resolves to why it could not be removed. A volume that a container has got meanwhile stays. */
export const removeLeftover = async (
  docker: Pick<Docker, 'removeVolume'>,
  { volume, notes }: LeftOver,
): Promise<string | undefined> => {
  try {
    if (!(await removeVolumeIfFree(docker, volume))) return 'a container is using it again'
    for (const note of notes) await removeVolumeIfFree(docker, note)
    return undefined
  } catch (error) {
    return describeError(error)
  }
}

export const describeLeftover = ({ volume, node, child, target }: LeftOver): string => {
  const whose = child === undefined ? `node ${node}` : `child ${child} of node ${node}`
  if (target === '')
    return `volume ${volume} (marks that the database cluster of ${whose} is already initialized)`
  if (target === SHARED_DIR)
    return `volume ${volume} (files that ${whose} shared with its children)`
  return `volume ${volume} (data of ${whose}, at ${target})`
}
