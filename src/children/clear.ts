import { isDockerError } from '../docker/errors.ts'
import { inspectIfThere } from '../docker/inspect-if-there.ts'
import type { ChildDocker } from './docker.ts'
import { inheritedVolumes, isAnonymous, LABEL } from './labels.ts'
import { noteVolumes } from './left-volumes.ts'
import { homeOfChild, SHARED } from './own-volumes.ts'
import { removeVolumeIfFree } from './remove-volume.ts'
import type { Seen } from './types.ts'

/** What the engine uses, too. */
export const DEFAULT_GRACE_S = 10

export type Clearing = Pick<
  ChildDocker,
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
export type VolumesFate = 'keep' | 'remove-new' | 'remove'

/** Stops a child's container with its grace and removes it. Gone already is success. */
export const clearContainer = async (
  docker: Clearing,
  child: Seen,
  { volumes = 'keep', home }: { volumes?: VolumesFate; home?: string | undefined } = {},
): Promise<void> => {
  const { id, labels, own, borrowed, stopTimeoutS = DEFAULT_GRACE_S } = child
  await unlessGone(docker.stopContainer(id, { timeoutS: stopTimeoutS }))
  const inherited = inheritedVolumes(labels)
  const kept = volumes === 'keep' ? own : own.filter(({ name }) => inherited.includes(name))
  if (volumes !== 'remove') await noteVolumes(docker, child, { home, own: kept })
  if (volumes === 'keep') await noteOfNode(docker, child, home)
  await unlessGone(docker.removeContainer(id, { force: true, volumes: volumes !== 'keep' }))
  const shared = sharedVolume(child)
  const going = [
    ...borrowed.filter((name) => volumes === 'remove' || name === shared),
    // A service whose image is built on that of a node has one for itself.
    ...(shared && labels[LABEL.replica] ? [shared] : []),
    ...(volumes === 'remove' ? inherited : []),
  ]
  for (const name of going) await removeVolumeIfFree(docker, name)
}

/** The anonymous volume with files about the cluster: no data, so it goes with the last who has it. */
export const sharedVolume = ({ mounts }: Pick<Seen, 'mounts'>): string | undefined =>
  mounts.find(({ Type, Name = '', Destination }) => {
    return Type === 'volume' && isAnonymous(Name) && Destination === SHARED
  })?.Name

/** When the node is gone, its children are the last who have its own anonymous volumes. */
const noteOfNode = async (docker: Clearing, child: Seen, home?: string): Promise<void> => {
  const { labels, mounts, borrowed, own } = child
  const names = new Set(own.map(({ name }) => name))
  const others = mounts.flatMap(({ Name = '', Destination: target }) =>
    borrowed.includes(Name) && !names.has(Name) && target !== SHARED
      ? { name: Name, target, byImage: false }
      : [],
  )
  const { [LABEL.child]: _, [LABEL.owner]: owner, ...ofNode } = labels
  if (others.length === 0 || !owner || (await inspectIfThere(docker, owner))) return
  const node = { ...child, labels: ofNode }
  await noteVolumes(docker, node, { home: home ?? homeOfChild(labels), own: others })
}

export const unlessGone = async (call: Promise<void>): Promise<void> => {
  try {
    await call
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isGoing(error)) throw error
  }
}

/** Several nodes may take away what a task of Docker Swarm has left. */
const isGoing = (error: unknown): boolean =>
  isDockerError(error, 'conflict') && /removal .* already in progress/.test(error.message)
