import type { Docker } from './client.ts'
import type { ContainerInspect } from './container-types.ts'
import { inspectIfExists } from './inspect-if-there.ts'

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
