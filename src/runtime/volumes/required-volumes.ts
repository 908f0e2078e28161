// The engine creates a missing volume when it creates a container, and has no way to forbid that. So a
// mount of a volume that must exist asks for a label, which only a volume created there and then
// gets. Once the container exists its volumes cannot be removed, so a check at that point is final.
import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import { LABEL } from '../labels.ts'
import type { OwnedVolume } from './owned-volumes.ts'
import { removeVolumeIfFree } from './remove-volume.ts'

/** A volume that has a task's data, and must not be replaced by an empty one. */
export type RequiredVolume = { name: string; anonymous?: Omit<OwnedVolume, 'name'> | undefined }

const volumeGone = (name: string): TaskError => new TaskError('volume', `volume ${name} is gone`)

const volumeSubstituted = (name: string): TaskError =>
  new TaskError(
    'volume',
    `volume ${name} was created empty after the original was deleted; save what was written to it since, then take its service down and run on this host: docker volume rm ${name}`,
  )

export const assertVolumesExist = (
  required: readonly RequiredVolume[],
  existing: readonly DockerVolume[],
): void => {
  for (const { name } of required) {
    const volume = existing.find(({ Name }) => Name === name)
    if (!volume) throw volumeGone(name)
    // Left by a create that was interrupted. It may have got data since, so it must not be deleted.
    if (volume.Labels[LABEL.substitute] !== undefined) throw volumeSubstituted(name)
  }
}

export const labelSubstitutes = (
  body: ContainerCreate,
  required: readonly RequiredVolume[],
): ContainerCreate => {
  if (required.length === 0) return body
  const Mounts = (body.HostConfig?.Mounts ?? []).map((mount) => {
    if (mount.Type !== 'volume' || !required.some(({ name }) => name === mount.Source)) return mount
    const Labels = { ...mount.VolumeOptions?.Labels, [LABEL.substitute]: '1' }
    return { ...mount, VolumeOptions: { ...mount.VolumeOptions, Labels } }
  })
  return { ...body, HostConfig: { ...body.HostConfig, Mounts } }
}

/** Removes the new container, and the empty volume, if the engine has created one of them anew. */
export const rejectSubstitutes = async (
  docker: Pick<RuntimeDocker, 'listVolumes' | 'removeContainer' | 'removeVolume'>,
  containerId: string,
  required: readonly RequiredVolume[],
): Promise<void> => {
  if (required.length === 0) return
  const removeContainer = (): Promise<void> => docker.removeContainer(containerId, { force: true })
  const volumes = await docker.listVolumes({ labels: [LABEL.substitute] }).catch(async (error) => {
    // The next pass would start a container that nobody has checked.
    await removeContainer()
    throw error
  })
  const substitutes = required.filter(({ name }) =>
    volumes.some(({ Name, Labels }) => Name === name && Labels[LABEL.substitute] !== undefined),
  )
  const [first] = substitutes
  if (!first) return
  await removeContainer()
  for (const { name } of substitutes) await removeVolumeIfFree(docker, name)
  throw volumeGone(first.name)
}
