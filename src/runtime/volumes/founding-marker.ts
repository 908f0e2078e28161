import { createHash } from 'node:crypto'
import type { DockerVolume } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

/** `home`: see `homeOfNode`. */
type Of = { cluster: string; role: string; home: string }
type Noting = Pick<RuntimeDocker, 'listVolumes' | 'createVolume' | 'removeVolume'>

/** The note is an empty volume: it must outlive the node's container, as the data of its children does. */
const nameOf = ({ cluster, role, home }: Of): string =>
  `${home}_founded_${createHash('sha256').update(`${cluster}/${role}`).digest('hex').slice(0, 12)}`

/** What was noted of a node about the founding of its role. */
export const readFoundingMarker = async (
  docker: Noting,
  of: Of,
): Promise<FoundingMarker | undefined> => {
  const notes = findFoundingMarkers(await docker.listVolumes())
  // An early one is of all nodes of the role on the engine.
  const isOurs = ({ cluster, role, home }: Of) =>
    cluster === of.cluster && role === of.role && (home === of.home || home === '')
  return notes.find(isOurs)
}

export const writeFoundingMarker = async (docker: Noting, of: Of, note: string): Promise<void> => {
  const name = nameOf(of)
  // The engine would keep the labels of an older one.
  await removeVolumeIfFree(docker, name)
  const labels = {
    [LABEL.founded]: note,
    [LABEL.cluster]: of.cluster,
    [LABEL.role]: of.role,
    [LABEL.nodeContainer]: of.home,
  }
  await docker.createVolume(name, { labels })
}

/** Of any role: a node without its data may found anew. */
export const removeFoundingMarkers = async (
  docker: Pick<Noting, 'listVolumes' | 'removeVolume'>,
  home: string,
): Promise<void> => {
  for (const { name, home: of } of findFoundingMarkers(await docker.listVolumes())) {
    if (of === home) await removeVolumeIfFree(docker, name)
  }
}

export type FoundingMarker = Of & { name: string; note: string }

export const findFoundingMarkers = (all: readonly DockerVolume[]): FoundingMarker[] =>
  all.flatMap(({ Name: name, Labels }) => {
    const { [LABEL.founded]: note, [LABEL.cluster]: cluster = '', [LABEL.role]: role = '' } = Labels
    if (note === undefined) return []
    return { name, note, cluster, role, home: Labels[LABEL.nodeContainer] ?? '' }
  })
