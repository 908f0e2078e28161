// What a host reads from its engine for each pass: replica containers, data volumes and images.

import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { replicaKeyOfId } from '../../lib/replica-key.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { isFileVolume, removeUnusedFileVolumes } from '../files/file-volume.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import { isMountCopyVolume } from '../mounts/stored-copies.ts'
import { parseEngineTime } from '../observed-container.ts'
import { findLeftoverVolumes } from '../volumes/leftover-volumes.ts'
import type { HostAssignments } from './assignments.ts'
import {
  findRequiredImage,
  type RequiredImage,
  type RequiredImageLookup,
  requiredImages,
} from './required-images.ts'

export type EngineCache = ReturnType<typeof createEngineCache>

/** `names` are those of all volumes. For `data`, see `findData`. */
export type EngineVolumes = { names: readonly string[]; data: readonly string[] }

/** While containers are starting there are many passes a second. */
const CACHE_TTL_MS = 1_000

type InspectDocker = Pick<RuntimeDocker, 'listContainers' | 'inspectContainer'>

/** All replica containers on this engine. Those in `known` are not inspected again. */
export const inspectReplicas = async (
  docker: InspectDocker,
  known: readonly ContainerInspect[] = [],
): Promise<ContainerInspect[]> => {
  const listed = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  const byId = new Map(known.map((inspect) => [inspect.Id, inspect]))
  const inspects = await Promise.all(
    listed.map(({ Id }) => byId.get(Id) ?? inspectIfExists(docker, Id)),
  )
  return inspects.filter((inspect) => inspect !== undefined)
}

const INTERVAL_PER_REMOVAL_MS = 20
const MAX_INTERVAL_MS = 500

/**
 * `inspectReplicas` for each pass. A container keeps its last state while we remove it: the engine
 * would answer only once it has stopped.
 */
export const createReplicaInspector = (
  docker: InspectDocker,
  isBeingRemoved: (containerId: string) => boolean,
) => {
  let inspects: ContainerInspect[] = []
  let inspectedAt = 0
  const listRemovals = () => inspects.filter(({ Id }) => isBeingRemoved(Id))
  return {
    /** Each removal causes several passes. With many, they would take the processor from the engine. */
    throttle: async (): Promise<void> => {
      const intervalMs = Math.min(MAX_INTERVAL_MS, INTERVAL_PER_REMOVAL_MS * listRemovals().length)
      const remainingMs = inspectedAt + intervalMs - performance.now()
      if (remainingMs > 0) await pause(remainingMs)
    },
    inspect: async (): Promise<ContainerInspect[]> => {
      inspects = await inspectReplicas(docker, listRemovals())
      inspectedAt = performance.now()
      return inspects
    },
  }
}

/** The images of the services that run here, or may fail over to this host. */
export const assignedImages = (assignments: HostAssignments): RequiredImage[] =>
  Object.values(assignments)
    .flatMap(({ services }) => Object.values(services))
    .filter(({ numbers, prefetchesImage }) => numbers.length > 0 || prefetchesImage)
    .flatMap(({ spec, nextSpec }) => (nextSpec ? [spec, nextSpec] : [spec]))
    .flatMap((spec) => requiredImages(spec))

/**
 * Reads volumes and images at most once a second, unless a container is gone or an image is
 * missing. File volumes that it finds unused are removed.
 */
export const createEngineCache = (docker: RuntimeDocker & RequiredImageLookup) => {
  let data: { readAt: number; containerIds: readonly string[]; value: EngineVolumes } | undefined
  let images: { readAt: number; value: LocalImageNames } | undefined
  let invalidatedAt = 0
  const isFresh = ({ readAt }: { readAt: number }): boolean =>
    performance.now() - readAt < CACHE_TTL_MS
  return {
    /** `containerIds` are those just observed. A container that is gone may have left a volume. */
    data: async (containerIds: readonly string[]): Promise<EngineVolumes> => {
      const isNoneGone = data?.containerIds.every((id) => containerIds.includes(id))
      if (data && isFresh(data) && data.readAt > invalidatedAt && isNoneGone) {
        data.containerIds = containerIds
      } else {
        const readAt = performance.now()
        const volumes = await docker.listVolumes()
        const names = volumes.map(({ Name }) => Name)
        data = { readAt, containerIds, value: { names, data: findData(volumes) } }
        await removeUnusedFileVolumes(docker, volumes).catch(() => {
          // The next pass tries again.
        })
      }
      return data.value
    },
    invalidateData: (): void => {
      invalidatedAt = performance.now()
    },
    invalidateImages: (): void => {
      images = undefined
    },
    images: async (assignments: HostAssignments): Promise<LocalImageNames> => {
      const hasAll = assignedImages(assignments).every(({ key }) => images?.value.has(key))
      if (!images || !hasAll || !isFresh(images)) {
        images = { readAt: performance.now(), value: await findLocalImages(docker, assignments) }
      }
      return images.value
    },
  }
}

/** The names of the named volumes, and the keys of the replicas that have left an anonymous one. */
const findData = (volumes: readonly DockerVolume[]): string[] => {
  const named = volumes.filter(
    ({ Name, Labels }) =>
      !isAnonymousVolume(Name) &&
      !isFileVolume(Name) &&
      !isMountCopyVolume(Name) &&
      !Labels[LABEL.left],
  )
  const replicaKeys = findLeftoverVolumes(volumes).flatMap(({ child }) =>
    child?.includes('/') ? replicaKeyOfId(child) : [],
  )
  return [...new Set([...named.map(({ Name }) => Name), ...replicaKeys])].sort()
}

const findLocalImages = async (
  docker: RequiredImageLookup,
  assignments: HostAssignments,
): Promise<LocalImageNames> => {
  const lookups = new Map<string, Promise<string | undefined>>()
  const entries = assignedImages(assignments).map(async ({ key, identity }) => {
    const image = `${identity.image} ${identity.image_id}`
    lookups.set(image, lookups.get(image) ?? findRequiredImage(docker, identity))
    const name = await lookups.get(image)
    return name === undefined ? [] : [[key, name] as const]
  })
  return new Map((await Promise.all(entries)).flat())
}

/** A stopping engine stops its containers one after another, within about this time. */
const ENGINE_SHUTDOWN_MS = 15_000

/**
 * The time, in Unix ms, until which containers exited because the engine stopped rather than by
 * themselves. It is derived from the last exit of the host's node, and is 0 if that container has
 * never exited.
 */
export const engineDownUntil = ({ State }: Pick<ContainerInspect, 'State'>): number => {
  const finishedAt = parseEngineTime(State.FinishedAt)
  return finishedAt === 0
    ? 0
    : Math.min(parseEngineTime(State.StartedAt), finishedAt + ENGINE_SHUTDOWN_MS)
}
