// An anchor is a container that only mounts a volume, so that no prune deletes it. It has to run,
// because `docker system prune` first removes the containers that do not.

import { type DockerVolume, isPrunable, MUST_EXIST } from '../../../drivers/docker/api/volumes.ts'
import type { ContainerCreate } from '../../../drivers/docker/container-types.ts'
import { isPodman } from '../../../drivers/docker/engine-features.ts'
import { helperConfig } from '../../../drivers/docker/helpers/helper-config.ts'
import { startHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import { inspectIfExists, NAME_RESERVATION } from '../../../drivers/docker/inspect.ts'
import { pollUntil } from '../../../lib/time.ts'
import type { RuntimeDocker } from '../../docker.ts'
import { LABEL } from '../../labels.ts'
import { ignoreNotFound } from '../../remove-container.ts'

/** `service` is the key of a service that needs the volume. Superseded data has none. */
export type AnchoredVolume = { volume: string; service?: string | undefined }

export type VolumeAnchor = AnchoredVolume & { id: string; isRunning: boolean }

export const listAnchors = async (
  docker: Pick<RuntimeDocker, 'listContainers'>,
): Promise<VolumeAnchor[]> =>
  (await docker.listContainers({ all: true, labels: [`${LABEL.helper}=anchor`] })).map(
    ({ Id, Labels, State }) => ({
      id: Id,
      volume: Labels[LABEL.anchorOf] ?? '',
      service: Labels[LABEL.anchorFor],
      isRunning: State === 'running' || State === 'paused',
    }),
  )

/** Starts the anchor of a volume that a prune could delete. `image` is the Serfnode image. */
export const anchorVolume = async (
  { docker, image }: { docker: RuntimeDocker; image: string },
  volume: DockerVolume,
  service?: string,
): Promise<void> => {
  if (!isPrunable(volume)) return
  const name = `serfnode-anchor-${volume.Name.replace(/^([0-9a-f]{12})[0-9a-f]{52}/, '$1')}`
  const isDocker = !isPodman(await docker.version())
  const config = toAnchorConfig({ volume: volume.Name, service }, image, isDocker)
  await startHelper(docker, {
    name,
    config,
    onConflict: async (error) => {
      // The keeper and a handover may both be creating it.
      const other = await pollUntil(() => inspectIfExists(docker, name), NAME_RESERVATION)
      if (other?.Config.Labels[LABEL.anchorOf] !== volume.Name) throw error
      return other.Id
    },
    // Even an anchor that does not run protects against `docker volume prune`.
    staysAfter: () => true,
  })
}

export const removeAnchors = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'removeContainer'>,
  isSelected: (anchor: VolumeAnchor) => boolean = () => true,
): Promise<void> => {
  const selected = (await listAnchors(docker)).filter(isSelected)
  await Promise.all(selected.map((anchor) => removeAnchor(docker, anchor)))
}

/** Without `volumes: true`, with which Podman would delete an anonymous volume. */
export const removeAnchor = (
  docker: Pick<RuntimeDocker, 'removeContainer'>,
  { id }: VolumeAnchor,
): Promise<void> => ignoreNotFound(docker.removeContainer(id, { force: true }))

const toAnchorConfig = (
  { volume, service }: AnchoredVolume,
  image: string,
  isDocker: boolean,
): ContainerCreate =>
  helperConfig({
    Image: image,
    User: '65534:65534',
    Entrypoint: ['sleep', 'infinity'],
    Labels: {
      [LABEL.helper]: 'anchor',
      [LABEL.anchorOf]: volume,
      ...(service && { [LABEL.anchorFor]: service }),
    },
    // As process 1, `sleep` would ignore SIGTERM and delay the engine's shutdown.
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: 'none',
      RestartPolicy: { Name: 'always' },
      SecurityOpt: ['label=disable'],
      LogConfig: { Type: 'none' },
      Mounts: [
        {
          Type: 'volume',
          Source: volume,
          Target: '/volume',
          ReadOnly: true,
          VolumeOptions: { NoCopy: true, ...(isDocker && { DriverConfig: MUST_EXIST }) },
        },
      ],
    },
  })
