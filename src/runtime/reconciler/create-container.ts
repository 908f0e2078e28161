import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import { createContainerWithFiles } from '../files/container-files.ts'
import { removeUnusedFileVolumes } from '../files/file-volume.ts'
import { childContainerName, getTaskId, LABEL } from '../labels.ts'
import { type ObservedContainer, toObservedContainer } from '../observed-container.ts'
import { ignoreNotFound, stopAndRemoveContainer } from '../remove-container.ts'
import { inheritVolumes, swappedVolumeWarnings } from '../volumes/inherit-volumes.ts'
import {
  findLeftoverVolumes,
  type LeftoverVolume,
  lastUsedAt,
  removeStaleMarkers,
} from '../volumes/leftover-volumes.ts'
import type { OwnedVolume } from '../volumes/owned-volumes.ts'
import {
  assertVolumesExist,
  labelSubstitutes,
  rejectSubstitutes,
} from '../volumes/required-volumes.ts'
import type { DesiredContainer, Task, TaskOwner } from './task.ts'

type CreateRequest = {
  task: Task
  desired: DesiredContainer
  owner: TaskOwner
  /**
   * The task's current containers. They keep their volumes, and get their names back on failure.
   */
  replaces: readonly ObservedContainer[]
}

type CreateWarnings = { engine: string[]; volumes: string[] }

/**
 * Creates a task's container with the anonymous volumes of the containers that it replaces, and
 * with those that earlier containers have left.
 */
export const createTaskContainer = async (
  docker: RuntimeDocker,
  request: CreateRequest,
): Promise<CreateWarnings> => {
  const { desired, owner, replaces } = request
  const namesake = replaces.find(({ name }) => name === desired.name)
  const renameNamesake = async (name: string): Promise<void> => {
    if (namesake) await ignoreNotFound(docker.renameContainer(namesake.id, name))
  }
  // If the agent dies after this rename, the label still ties the container to its task.
  await renameNamesake(`${desired.name}_${namesake?.id.slice(0, 6)}`)
  try {
    return await createWithVolumes(docker, request).catch(async (error) => {
      if (!isDockerError(error, 'conflict')) throw error
      await freeContainerName(docker, desired.name, owner)
      return createWithVolumes(docker, request)
    })
  } catch (error) {
    await renameNamesake(desired.name).catch(() => {
      // The new container may exist and only the response was lost. The next pass will show it.
    })
    throw error
  }
}

const createWithVolumes = async (
  docker: RuntimeDocker,
  { task, desired, owner, replaces }: CreateRequest,
): Promise<CreateWarnings> => {
  const volumes = await docker.listVolumes()
  const { requiredVolumes: required = [] } = task
  assertVolumesExist(required, volumes)
  const leftovers = findLeftoverVolumes(volumes).filter(
    ({ scope, child }) => scope === owner.volumeScope && child === task.id,
  )
  const candidates = [
    ...ownedVolumesByLastUse(replaces),
    // A volume has no marker if it was restored, or its container was removed while no node ran.
    ...required.flatMap(({ name, anonymous }) => (anonymous ? { ...anonymous, name } : [])),
    ...(await excludeInUse(docker, leftovers, task, owner)),
  ]
  const image = await docker.inspectImage(task.image)
  const imageVolumes = Object.keys(image?.Config.Volumes ?? {})
  const { body, warnings } = inheritVolumes(desired.body, candidates, imageVolumes)
  const Labels = {
    // Otherwise an image could bring hooks of its own, even privileged ones.
    ...(image?.Config.Labels?.[LABEL.hooks] !== undefined && { [LABEL.hooks]: '' }),
    ...body.Labels,
    ...(image && { [LABEL.madeOf]: image.Id }),
  }
  const files = (await desired.files?.()) ?? []
  const request = labelSubstitutes({ ...body, Labels }, required)
  const created = await createContainerWithFiles(docker, desired.name, request, files)
  await rejectSubstitutes(docker, created.Id, required)
  await connectNetworks(docker, created.Id, desired)
  const mounted = new Set((body.HostConfig?.Mounts ?? []).flatMap(({ Source }) => Source ?? []))
  await removeStaleMarkers(docker, volumes, mounted).catch(() => {
    // A stale marker is harmless: a volume that a container mounts is not treated as leftover.
  })
  await removeUnusedFileVolumes(docker, volumes).catch(() => {
    // The next create, or `serfnode gc`, tries again.
  })
  return {
    engine: created.Warnings,
    volumes: [...warnings, ...swappedVolumeWarnings(replaces, body)],
  }
}

/** Removes the container on failure, or the next pass would start it without the network. */
const connectNetworks = async (
  docker: Pick<RuntimeDocker, 'connectNetwork' | 'removeContainer'>,
  id: string,
  { networks = [] }: DesiredContainer,
): Promise<void> => {
  try {
    for (const { name, ...options } of networks) await docker.connectNetwork(name, id, options)
  } catch (error) {
    await docker.removeContainer(id, { force: true })
    throw error
  }
}

/** The volumes of the most recently used container come first. */
const ownedVolumesByLastUse = (containers: readonly ObservedContainer[]): OwnedVolume[] => {
  const now = Date.now()
  return [...containers]
    .sort((a, b) => lastUsedAt(b, now) - lastUsedAt(a, now))
    .flatMap(({ ownedVolumes }) => ownedVolumes)
}

/**
 * Excludes volumes that the same task of another node is running on: two databases would corrupt
 * one volume. Other containers that mount it have asked to share it, and do not count.
 */
const excludeInUse = async (
  docker: Pick<RuntimeDocker, 'listContainers'>,
  leftovers: readonly LeftoverVolume[],
  task: Task,
  owner: TaskOwner,
): Promise<LeftoverVolume[]> => {
  if (leftovers.length === 0) return []
  const namesakes = (await docker.listContainers()).filter(
    ({ Labels }) => getTaskId(Labels) === task.id && Labels[LABEL.owner] !== owner.containerId,
  )
  const inUse = new Set(namesakes.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name)))
  return leftovers.filter(({ name }) => !inUse.has(name))
}

/**
 * Frees a container name that a task needs. An orphaned child is removed, and its volumes pass to
 * `owner`. A child whose node was renamed is renamed to match. Any other container stays, and this
 * rejects with TaskError `name-taken`.
 */
export const freeContainerName = async (
  docker: RuntimeDocker,
  name: string,
  owner: TaskOwner,
): Promise<void> => {
  const namesake = await inspectIfExists(docker, name)
  if (!namesake) return
  const {
    [LABEL.owner]: parentId,
    [LABEL.child]: child,
    [LABEL.node]: node,
  } = namesake.Config.Labels
  const nameTaken = (by: string) =>
    new TaskError('name-taken', `the container name ${name} is used by ${by}`)
  if (!parentId || !child)
    throw nameTaken('another container; choose another name, or rename that one')
  // Our own container will show up in the next observation.
  if (parentId === owner.containerId) return
  const parent = await inspectIfExists(docker, parentId)
  if (!parent) {
    return stopAndRemoveContainer(docker, toObservedContainer(namesake), {
      scope: owner.volumeScope,
    })
  }
  const matchingName = childContainerName(child, parent.Name.replace(/^\//, ''))
  if (matchingName === name) throw nameTaken(`a child of node ${node}, which still exists`)
  await renameWithFallback(docker, namesake.Id, matchingName)
}

const renameWithFallback = async (
  docker: RuntimeDocker,
  id: string,
  name: string,
): Promise<void> => {
  try {
    await ignoreNotFound(docker.renameContainer(id, name))
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
    await ignoreNotFound(docker.renameContainer(id, `${name}_${id.slice(0, 6)}`))
  }
}
