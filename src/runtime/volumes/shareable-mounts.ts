import { posix } from 'node:path'
import type { MountPoint } from '../../drivers/docker/container-types.ts'
import type { ParentNode } from '../observed-container.ts'
import { normalizeMountPath } from './mount-path.ts'

// Of the token's secret it does not matter whether this node reads it.
const NEVER_SEEN = ['/var/lib/serfnode', '/run/serfnode', '/run/secrets/serfnode_token']
// Whoever may write into one of these is root on the host.
const HOST_KEYS = ['/run/docker.sock', '/run/containerd/containerd.sock', '/var/lib/docker']

type Facts = Pick<ParentNode, 'hostPrefix' | 'socketPaths' | 'privatePaths'>

/** The node's own mounts that its children may have too. */
export const shareableMounts = (mounts: readonly MountPoint[], facts: Facts): MountPoint[] => {
  const sockets = socketSources(mounts, facts)
  const hidden = [...NEVER_SEEN, ...(facts.privatePaths ?? [])]
  const hiddenSources = hidden.flatMap((path) => findHostPath(path, mounts) ?? [])
  return mounts.filter(
    ({ Type, Source, Destination }) =>
      (Type === 'bind' || Type === 'volume') &&
      !isWithin(Destination, facts.hostPrefix) &&
      !hidden.some((path) => overlap(Destination, path)) &&
      !sockets.some((socket) => isWithin(socket, Source)) &&
      !hiddenSources.some((source) => overlap(source, Source)),
  )
}

/** Where on the host the Docker socket is, and what is as good as it. */
export const socketSources = (
  mounts: readonly MountPoint[],
  { socketPaths }: Pick<ParentNode, 'socketPaths'>,
): string[] => [...HOST_KEYS, ...socketPaths.flatMap((path) => findHostPath(path, mounts) ?? [])]

/** The place on the host of a path in the node: known when it lies in a mount. */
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

/** Whether `path` is `folder` or lies in it. */
export const isWithin = (path: string, folder: string): boolean => {
  const [inner, outer] = [normalizeMountPath(path), normalizeMountPath(folder)]
  return inner === outer || inner.startsWith(outer === '/' ? '/' : `${outer}/`)
}

const overlap = (one: string, other: string): boolean =>
  isWithin(one, other) || isWithin(other, one)
