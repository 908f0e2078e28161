import { hasCause } from '../drivers/docker/causes.ts'
import type { ContainerSummary } from '../drivers/docker/container-types.ts'
import { isDockerError } from '../drivers/docker/errors.ts'
import { inspectIfExists } from '../drivers/docker/inspect.ts'
import type { RuntimeDocker } from './docker.ts'
import { removeFileVolume } from './files/file-volume.ts'
import { readHookLabel } from './hooks/hook-label.ts'
import { borrowedVolumes, inheritedVolumes, isAnonymousVolume, LABEL } from './labels.ts'
import type { ObservedContainer } from './observed-container.ts'
import { markLeftoverVolumes } from './volumes/leftover-volumes.ts'
import { childVolumeScope, SHARED_DIR } from './volumes/owned-volumes.ts'
import { removeVolumeIfFree } from './volumes/remove-volume.ts'

/** The engine's default time between the stop signal and SIGKILL. */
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
 * What happens to a container's anonymous volumes.
 * - `keep`: they are marked, so that the task's next container finds them.
 * - `remove-new`: like `docker rm -v`; inherited volumes and those in use elsewhere stay.
 * - `remove`: all are removed unless they are in use elsewhere.
 */
export type VolumeRemovalPolicy = 'keep' | 'remove-new' | 'remove'

/** Stops a task's container with its grace period and removes it. It may already be gone. */
export const stopAndRemoveContainer = async (
  docker: RemovalDocker,
  container: ObservedContainer,
  { volumes = 'keep', scope }: { volumes?: VolumeRemovalPolicy; scope?: string | undefined } = {},
): Promise<void> => {
  const { id, labels, ownedVolumes, stopTimeoutS = DEFAULT_GRACE_S } = container
  if (readHookLabel(labels).has_pre_start) await removeInitContainers(docker, id)
  await ignoreNotFound(docker.stopContainer(id, { timeoutS: stopTimeoutS }))
  const inherited = inheritedVolumes(labels)
  const kept =
    volumes === 'keep' ? ownedVolumes : ownedVolumes.filter(({ name }) => inherited.includes(name))
  if (volumes !== 'remove') await markLeftoverVolumes(docker, container, { scope, volumes: kept })
  if (volumes === 'keep') await markVolumesOfRemovedNode(docker, container, scope)
  await ignoreNotFound(docker.removeContainer(id, { force: true, volumes: volumes !== 'keep' }))
  await removeFileVolume(docker, labels)
  const shared = findSharedVolume(container)
  const removable = [
    ...container.borrowedVolumes.filter((name) => volumes === 'remove' || name === shared),
    // A replica whose image is built on a node image has a /serfnode volume of its own.
    ...(shared && labels[LABEL.replica] ? [shared] : []),
    ...(volumes === 'remove' ? inherited : []),
  ]
  for (const name of removable) await removeVolumeIfFree(docker, name)
}

/** The containers of the `pre_start` hooks of the container `id`. */
export const listInitContainers = (
  docker: Pick<RemovalDocker, 'listContainers'>,
  id: string,
): Promise<ContainerSummary[]> =>
  docker.listContainers({ all: true, labels: [`${LABEL.initOf}=${id}`] })

/**
 * Removes them with their own volumes. The engine must not choose those: it would also take the
 * borrowed ones of a replica whose container is gone.
 */
export const removeInitContainers = async (docker: RemovalDocker, id: string): Promise<void> => {
  for (const { Id, Labels, Mounts } of await listInitContainers(docker, id)) {
    await ignoreNotFound(docker.stopContainer(Id, { timeoutS: DEFAULT_GRACE_S }))
    await ignoreNotFound(docker.removeContainer(Id, { force: true }))
    await removeFileVolume(docker, Labels)
    const borrowed = borrowedVolumes(Labels)
    for (const { Name = '' } of Mounts) {
      if (isAnonymousVolume(Name) && !borrowed.includes(Name))
        await removeVolumeIfFree(docker, Name)
    }
  }
}

/**
 * The anonymous volume at /serfnode. It holds no user data, so it is removed with its last user.
 */
export const findSharedVolume = ({
  mounts,
}: Pick<ObservedContainer, 'mounts'>): string | undefined =>
  mounts.find(({ Type, Name = '', Destination }) => {
    return Type === 'volume' && isAnonymousVolume(Name) && Destination === SHARED_DIR
  })?.Name

/** Once a node is gone, only its children still refer to its anonymous volumes. */
const markVolumesOfRemovedNode = async (
  docker: RemovalDocker,
  child: ObservedContainer,
  scope?: string,
): Promise<void> => {
  const { labels, mounts, ownedVolumes } = child
  const owned = new Set(ownedVolumes.map(({ name }) => name))
  const volumes = mounts.flatMap(({ Name = '', Destination: target }) =>
    child.borrowedVolumes.includes(Name) && !owned.has(Name) && target !== SHARED_DIR
      ? { name: Name, target, byImage: false }
      : [],
  )
  const { [LABEL.child]: _, [LABEL.owner]: owner, ...nodeLabels } = labels
  if (volumes.length === 0 || !owner || (await inspectIfExists(docker, owner))) return
  const node = { ...child, labels: nodeLabels }
  await markLeftoverVolumes(docker, node, { scope: scope ?? childVolumeScope(labels), volumes })
}

/** Treats a container that is gone, or is being removed, as success. */
export const ignoreNotFound = async (call: Promise<void>): Promise<void> => {
  try {
    await call
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isRemovalInProgress(error)) throw error
  }
}

/** Several nodes may clean up after the same Swarm task at once. */
const isRemovalInProgress = (error: unknown): boolean =>
  isDockerError(error, 'conflict') && hasCause(error, 'being-removed')
