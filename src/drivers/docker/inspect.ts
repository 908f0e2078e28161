import type { DockerVolume, VolumeApi } from './api/volumes.ts'
import type { Docker } from './client.ts'
import type { ContainerInspect } from './container-types.ts'
import { isDockerError } from './errors.ts'

/** The engine reserves the name of a container a moment before it shows the container. */
export const NAME_RESERVATION = { timeoutMs: 30_000, intervalMs: 100 }

/** Inspects the container with this id or name; undefined if it does not exist. */
export const inspectIfExists = async (
  docker: Pick<Docker, 'inspectContainer'>,
  id: string,
): Promise<ContainerInspect | undefined> => {
  try {
    return await docker.inspectContainer(id)
  } catch (error) {
    if (isDockerError(error, 'not-found')) return undefined
    throw error
  }
}

/**
 * Inspects a container, with the addresses and ports at which it is reachable. With
 * `--network container:NAME` the engine reports these only for the container that owns the network.
 */
export const inspectWithNetwork = async (
  docker: Pick<Docker, 'inspectContainer'>,
  id: string,
): Promise<ContainerInspect> => {
  const container = await docker.inspectContainer(id)
  const ownerId = /^container:(.+)$/.exec(container.HostConfig.NetworkMode)?.[1]
  const owner = ownerId === undefined ? undefined : await inspectIfExists(docker, ownerId)
  return owner ? { ...container, NetworkSettings: owner.NetworkSettings } : container
}

export const inspectVolumeIfExists = (
  docker: Pick<VolumeApi, 'inspectVolume'>,
  name: string,
): Promise<DockerVolume | undefined> =>
  docker
    .inspectVolume(name)
    .catch((error: unknown) =>
      isDockerError(error, 'not-found') ? undefined : Promise.reject(error),
    )
