import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { Docker } from '../../drivers/docker/client.ts'
import type { MountPoint } from '../../drivers/docker/container-types.ts'
import type { EngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'

export const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock'

/** Maps a path in a container to its path on the host. Undefined if it is not inside a mount. */
export const toHostPath = (
  mounts: readonly Pick<MountPoint, 'Source' | 'Destination'>[],
  path: string,
): string | undefined => {
  const containsPath = ({ Destination: folder }: { Destination: string }): boolean =>
    path === folder || folder === '/' || path.startsWith(`${folder}/`)
  const [deepest] = mounts
    .filter(containsPath)
    .sort((a, b) => b.Destination.length - a.Destination.length)
  return deepest && join(deepest.Source, path.slice(deepest.Destination.length))
}

/**
 * The host path of the Docker socket, for a new node to mount. If this command runs in a container,
 * its own socket path is only a mount target.
 */
export const findHostSocketPath = async (
  docker: Pick<Docker, 'inspectContainer' | 'listContainers'>,
  address: EngineAddress,
): Promise<string> => {
  if (address.type !== 'unix')
    return (address.type === 'ssh' && address.socket) || DEFAULT_DOCKER_SOCKET
  const socketPath = address.path
  const selfId = await getSelfContainerId(docker).catch(() => undefined)
  if (selfId === undefined) return socketPath
  // If our container runs on another engine than the one in use, our paths need no mapping.
  const inspect = await docker.inspectContainer(selfId).catch(() => undefined)
  const real = await realpath(socketPath).catch(() => socketPath)
  const mounts = inspect?.Mounts ?? []
  return toHostPath(mounts, socketPath) ?? toHostPath(mounts, real) ?? socketPath
}
