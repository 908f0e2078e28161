// A founding marker records that a node has founded its role. It is an empty, labelled volume,
// because it must outlive the node's container, as the data of its children does.

import { createHash } from 'node:crypto'
import type { DockerVolume } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

/** For `scope`, see `nodeVolumeScope`. */
type FoundingKey = { cluster: string; role: string; scope: string }

/** `stage` says how far the founding has come. */
type FoundingMarker = FoundingKey & { name: string; stage: string }

export const readFoundingMarker = async (
  docker: Pick<RuntimeDocker, 'listVolumes'>,
  key: FoundingKey,
): Promise<FoundingMarker | undefined> =>
  findFoundingMarkers(await docker.listVolumes()).find(
    ({ cluster, role, scope }) =>
      cluster === key.cluster && role === key.role && scope === key.scope,
  )

export const writeFoundingMarker = async (
  docker: Pick<RuntimeDocker, 'createVolume' | 'removeVolume'>,
  key: FoundingKey,
  stage: string,
): Promise<void> => {
  const name = markerName(key)
  // Creating a volume that exists would keep its old labels.
  await removeVolumeIfFree(docker, name)
  const labels = {
    [LABEL.founded]: stage,
    [LABEL.cluster]: key.cluster,
    [LABEL.role]: key.role,
    [LABEL.nodeContainer]: key.scope,
  }
  await docker.createVolume(name, { labels })
}

/** Removes the markers of all roles: a node that has lost its data may found a role again. */
export const removeFoundingMarkers = async (
  docker: Pick<RuntimeDocker, 'listVolumes' | 'removeVolume'>,
  scope: string,
): Promise<void> => {
  for (const marker of findFoundingMarkers(await docker.listVolumes())) {
    if (marker.scope === scope) await removeVolumeIfFree(docker, marker.name)
  }
}

export const findFoundingMarkers = (volumes: readonly DockerVolume[]): FoundingMarker[] =>
  volumes.flatMap(({ Name: name, Labels }) => {
    const {
      [LABEL.founded]: stage,
      [LABEL.cluster]: cluster = '',
      [LABEL.role]: role = '',
      [LABEL.nodeContainer]: scope = '',
    } = Labels
    return stage === undefined ? [] : { name, stage, cluster, role, scope }
  })

const markerName = ({ cluster, role, scope }: FoundingKey): string =>
  `${scope}_founded_${createHash('sha256').update(`${cluster}/${role}`).digest('hex').slice(0, 12)}`
