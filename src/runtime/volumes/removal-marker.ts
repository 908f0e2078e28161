// The volumes and networks of a host can be removed only after its node. Meanwhile an empty volume
// records that they are to go, because they must stay when a user removes the node's container.
import type { DockerVolume } from '../../drivers/docker/client.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

const MARKER = 'serfnode-host-removal'

/** The node must be stopped. `sharedVolume` is its anonymous volume at /serfnode. */
export const markHostRemoval = (
  docker: Pick<RuntimeDocker, 'createVolume'>,
  sharedVolume: string | undefined,
): Promise<unknown> =>
  docker.createVolume(MARKER, { labels: sharedVolume ? { [LABEL.volumes]: sharedVolume } : {} })

export const findHostRemoval = (
  volumes: readonly DockerVolume[],
): { sharedVolume: string | undefined } | undefined => {
  const marker = volumes.find(({ Name }) => Name === MARKER)
  return marker && { sharedVolume: marker.Labels[LABEL.volumes] }
}

/** For when the removal has finished, or a node uses the host again. */
export const unmarkHostRemoval = (docker: Pick<RuntimeDocker, 'removeVolume'>): Promise<unknown> =>
  removeVolumeIfFree(docker, MARKER)
