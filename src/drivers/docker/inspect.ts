import type { Docker } from './client.ts'
import type { ContainerInspect } from './container-types.ts'
import { isDockerError } from './errors.ts'

/** The container of this id or name; undefined when there is none. */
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
 * A container with the addresses and ports that it is reached at. Of one on the network of another
 * (`--network container:NAME`), the engine shows them only with that one.
 */
export const inspectWithNetwork = async (
  docker: Pick<Docker, 'inspectContainer'>,
  id: string,
): Promise<ContainerInspect> => {
  const found = await docker.inspectContainer(id)
  const lender = /^container:(.+)$/.exec(found.HostConfig.NetworkMode)?.[1]
  const other = lender === undefined ? undefined : await inspectIfExists(docker, lender)
  return other ? { ...found, NetworkSettings: other.NetworkSettings } : found
}
