import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import type { RuntimeDocker } from '../docker.ts'
import { findImage, type LocalImageNames } from '../images/find-image.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import { findLeftoverVolumes } from '../volumes/leftover-volumes.ts'
import type { HostAssignments } from './assignments.ts'
import { parseReplicaId, replicaKey } from './rollout.ts'

/** All containers of services on this engine. */
export const inspectReplicas = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'inspectContainer'>,
): Promise<ContainerInspect[]> => {
  const listed = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  const found = await Promise.all(listed.map(({ Id }) => inspectIfExists(docker, Id)))
  return found.filter((one) => one !== undefined)
}

/** The data on this engine: names of volumes, and keys of replicas that have left a volume without a name. */
const lookAtData = async (docker: Pick<RuntimeDocker, 'listVolumes'>): Promise<string[]> => {
  const all = await docker.listVolumes()
  const named = all.filter(({ Name, Labels }) => !isAnonymousVolume(Name) && !Labels[LABEL.left])
  const left = findLeftoverVolumes(all).flatMap(({ child }) =>
    child?.includes('/') ? replicaKey(parseReplicaId(child)) : [],
  )
  return [...new Set([...named.map(({ Name }) => Name), ...left])].sort()
}

/** The services whose images this host needs. */
export const assignmentsNeedingImages = (projects: HostAssignments) =>
  Object.values(projects)
    .flatMap(({ services }) => Object.values(services))
    .filter(({ numbers, isStandby }) => numbers.length > 0 || isStandby)

const lookAtImages = async (
  docker: Pick<RuntimeDocker, 'inspectImage'>,
  projects: HostAssignments,
): Promise<LocalImageNames> => {
  const asked = new Map<string, Promise<string | undefined>>()
  const found = assignmentsNeedingImages(projects).map(async ({ spec }) => {
    const key = `${spec.image} ${spec.image_id}`
    asked.set(key, asked.get(key) ?? findImage(docker, spec))
    const name = await asked.get(key)
    return name === undefined ? [] : [[spec.version, name] as const]
  })
  return new Map((await Promise.all(found)).flat())
}

/** While containers start, the engine is looked at many times a second. */
const FRESH_MS = 1_000

/** Looks at volumes and images, once a second at most unless a container has gone or an image is missing. */
export const createEngineCache = (docker: Pick<RuntimeDocker, 'listVolumes' | 'inspectImage'>) => {
  let data: { at: number; ids: readonly string[]; found: string[] } | undefined
  let images: { at: number; found: LocalImageNames } | undefined
  let changedAt = 0
  const isFresh = ({ at }: { at: number }): boolean => performance.now() - at < FRESH_MS
  return {
    /** `ids`: the containers that were just seen. One that is gone has left a note about its data. */
    data: async (ids: readonly string[]): Promise<string[]> => {
      if (data && isFresh(data) && data.at > changedAt && data.ids.every((id) => ids.includes(id)))
        data.ids = ids
      else data = { at: performance.now(), ids, found: await lookAtData(docker) }
      return data.found
    },
    forgetData: (): void => {
      changedAt = performance.now()
    },
    images: async (projects: HostAssignments): Promise<LocalImageNames> => {
      const hasAll = assignmentsNeedingImages(projects).every(({ spec }) =>
        images?.found.has(spec.version),
      )
      if (!images || !hasAll || !isFresh(images))
        images = { at: performance.now(), found: await lookAtImages(docker, projects) }
      return images.found
    },
  }
}
