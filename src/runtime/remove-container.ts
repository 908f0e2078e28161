import { isDockerError } from '../drivers/docker/errors.ts'
import { inspectIfExists } from '../drivers/docker/inspect.ts'
import type { RuntimeDocker } from './docker.ts'
import { inheritedVolumes, isAnonymousVolume, LABEL } from './labels.ts'
import type { ObservedContainer } from './observed-container.ts'
import { markLeftoverVolumes } from './volumes/leftover-volumes.ts'
import { childVolumeScope, SHARED_DIR } from './volumes/owned-volumes.ts'
import { removeVolumeIfFree } from './volumes/remove-volume.ts'

/** What the engine uses, too. */
export const DEFAULT_GRACE_S = 10

export type RemovalDocker = Pick<
  RuntimeDocker,
  | 'listContainers'
  | 'inspectContainer'
  | 'stopContainer'
  | 'removeContainer'
  | 'createVolume'
  | 'removeVolume'
>

/**
 * What becomes of a container's anonymous volumes. `keep`: the next container of the child finds them.
 * `remove-new`: as with `docker rm -v`, those from an earlier container stay, and those that others have.
 * `remove`: all go that nobody else has.
 */
export type VolumeRemovalPolicy = 'keep' | 'remove-new' | 'remove'

/** Stops a child's container with its grace and removes it. Gone already is success. */
export const stopAndRemoveContainer = async (
  docker: RemovalDocker,
  child: ObservedContainer,
  { volumes = 'keep', home }: { volumes?: VolumeRemovalPolicy; home?: string | undefined } = {},
): Promise<void> => {
  const { id, labels, own, borrowed, stopTimeoutS = DEFAULT_GRACE_S } = child
  await ignoreNotFound(docker.stopContainer(id, { timeoutS: stopTimeoutS }))
  const inherited = inheritedVolumes(labels)
  const kept = volumes === 'keep' ? own : own.filter(({ name }) => inherited.includes(name))
  if (volumes !== 'remove') await markLeftoverVolumes(docker, child, { home, own: kept })
  if (volumes === 'keep') await noteOfNode(docker, child, home)
  await ignoreNotFound(docker.removeContainer(id, { force: true, volumes: volumes !== 'keep' }))
  const shared = findSharedVolume(child)
  const going = [
    ...borrowed.filter((name) => volumes === 'remove' || name === shared),
    // A service whose image is built on that of a node has one for itself.
    ...(shared && labels[LABEL.replica] ? [shared] : []),
    ...(volumes === 'remove' ? inherited : []),
  ]
  for (const name of going) await removeVolumeIfFree(docker, name)
}

/** The anonymous volume with files about the cluster: no data, so it goes with the last who has it. */
export const findSharedVolume = ({
  mounts,
}: Pick<ObservedContainer, 'mounts'>): string | undefined =>
  mounts.find(({ Type, Name = '', Destination }) => {
    return Type === 'volume' && isAnonymousVolume(Name) && Destination === SHARED_DIR
  })?.Name

/** When the node is gone, its children are the last who have its own anonymous volumes. */
const noteOfNode = async (
  docker: RemovalDocker,
  child: ObservedContainer,
  home?: string,
): Promise<void> => {
  const { labels, mounts, borrowed, own } = child
  const names = new Set(own.map(({ name }) => name))
  const others = mounts.flatMap(({ Name = '', Destination: target }) =>
    borrowed.includes(Name) && !names.has(Name) && target !== SHARED_DIR
      ? { name: Name, target, byImage: false }
      : [],
  )
  const { [LABEL.child]: _, [LABEL.owner]: owner, ...ofNode } = labels
  if (others.length === 0 || !owner || (await inspectIfExists(docker, owner))) return
  const node = { ...child, labels: ofNode }
  await markLeftoverVolumes(docker, node, { home: home ?? childVolumeScope(labels), own: others })
}

export const ignoreNotFound = async (call: Promise<void>): Promise<void> => {
  try {
    await call
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isGoing(error)) throw error
  }
}

/** Several nodes may take away what a task of Docker Swarm has left. */
const isGoing = (error: unknown): boolean =>
  isDockerError(error, 'conflict') && /removal .* already in progress/.test(error.message)
