import { posix } from 'node:path'
import type { MountPoint } from '../../drivers/docker/container-types.ts'
import { isWithin, normalizeMountPath } from '../../spec/container/mount-path.ts'

/** The paths in a node that must not reach its children. */
export type ProtectedPaths = {
  /** Where the host's root is mounted, such as `/host`. */
  hostPrefix: string
  /** Where the Docker socket may be. */
  socketPaths: readonly string[]
  /** Further files and directories, such as a token file. */
  privatePaths?: readonly string[]
}

/** The token's secret is hidden whether or not this node reads it. */
const ALWAYS_PRIVATE = ['/var/lib/serfnode', '/run/serfnode', '/run/secrets/serfnode_token']
/** Write access to any of these amounts to root on the host. */
const ROOT_EQUIVALENT = ['/run/docker.sock', '/run/containerd/containerd.sock', '/var/lib/docker']

/** The mounts that may be passed on to a child. */
export const shareableMounts = (
  mounts: readonly MountPoint[],
  paths: ProtectedPaths,
): MountPoint[] => {
  const sockets = socketSources(mounts, paths)
  const hidden = [...ALWAYS_PRIVATE, ...(paths.privatePaths ?? [])]
  const hiddenSources = hidden.flatMap((path) => findHostPath(path, mounts) ?? [])
  return mounts.filter(
    ({ Type, Source, Destination }) =>
      (Type === 'bind' || Type === 'volume') &&
      !isWithin(Destination, paths.hostPrefix) &&
      !hidden.some((path) => overlap(Destination, path)) &&
      !sockets.some((socket) => isWithin(socket, Source)) &&
      !hiddenSources.some((source) => overlap(source, Source)),
  )
}

/** The host paths of the Docker socket and of everything that is equally powerful. */
export const socketSources = (
  mounts: readonly MountPoint[],
  { socketPaths }: Pick<ProtectedPaths, 'socketPaths'>,
): string[] => [
  ...ROOT_EQUIVALENT,
  ...socketPaths.flatMap((path) => findHostPath(path, mounts) ?? []),
]

/** The host path of a path in the node. Undefined unless it lies in a mount. */
export const findHostPath = (path: string, mounts: readonly MountPoint[]): string | undefined => {
  const deepest = mounts
    .filter(({ Source, Destination }) => Source !== '' && isWithin(path, Destination))
    .sort((a, b) => b.Destination.length - a.Destination.length)[0]
  if (!deepest) return undefined
  return posix.join(
    deepest.Source,
    posix.relative(normalizeMountPath(deepest.Destination), normalizeMountPath(path)),
  )
}

const overlap = (a: string, b: string): boolean => isWithin(a, b) || isWithin(b, a)
