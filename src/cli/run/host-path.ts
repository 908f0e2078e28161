import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { Docker } from '../../drivers/docker/client.ts'
import type { MountPoint } from '../../drivers/docker/container-types.ts'
import type { EngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'

/** Where an engine has its socket. */
export const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock'

/** Where `path` of a container lies on the host; undefined when it is in no mount. */
export const toHostPath = (
  mounts: readonly Pick<MountPoint, 'Source' | 'Destination'>[],
  path: string,
): string | undefined => {
  const holds = ({ Destination: folder }: { Destination: string }): boolean =>
    path === folder || folder === '/' || path.startsWith(`${folder}/`)
  const [deepest] = mounts.filter(holds).sort((a, b) => b.Destination.length - a.Destination.length)
  return deepest && join(deepest.Source, path.slice(deepest.Destination.length))
}

/**
 * The host's path of the engine's socket, which a new node has to mount: in a container, ours is
 * only where somebody mounted it.
 */
export const findHostSocketPath = async (
  docker: Pick<Docker, 'inspectContainer' | 'listContainers'>,
  address: EngineAddress,
): Promise<string> => {
  if (address.type !== 'unix')
    return (address.type === 'ssh' && address.socket) || DEFAULT_DOCKER_SOCKET
  const socketPath = address.path
  const own = await getSelfContainerId(docker).catch(() => undefined)
  if (own === undefined) return socketPath
  // Of another engine than the one we are asked to use: then its paths are ours.
  const inspect = await docker.inspectContainer(own).catch(() => undefined)
  const real = await realpath(socketPath).catch(() => socketPath)
  const mounts = inspect?.Mounts ?? []
  return toHostPath(mounts, socketPath) ?? toHostPath(mounts, real) ?? socketPath
}
