import type { ChildDocker } from '../children/docker.ts'
import { isAnonymous, LABEL } from '../children/labels.ts'
import { leftVolumes } from '../children/left-volumes.ts'
import type { ContainerInspect } from '../docker/container-types.ts'
import { inspectIfThere } from '../docker/inspect-if-there.ts'
import { findImage, type Images } from './images.ts'
import { placeOf, replicaKey } from './rollout.ts'
import type { Projects } from './share.ts'

/** All containers of services on this engine. */
export const lookAtContainers = async (
  docker: Pick<ChildDocker, 'listContainers' | 'inspectContainer'>,
): Promise<ContainerInspect[]> => {
  const listed = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  const found = await Promise.all(listed.map(({ Id }) => inspectIfThere(docker, Id)))
  return found.filter((one) => one !== undefined)
}

/** The data on this engine: names of volumes, and keys of replicas that have left a volume without a name. */
export const lookAtData = async (docker: Pick<ChildDocker, 'listVolumes'>): Promise<string[]> => {
  const all = await docker.listVolumes()
  const named = all.filter(({ Name, Labels }) => !isAnonymous(Name) && !Labels[LABEL.left])
  const left = leftVolumes(all).flatMap(({ child }) =>
    child?.includes('/') ? replicaKey(placeOf(child)) : [],
  )
  return [...new Set([...named.map(({ Name }) => Name), ...left])].sort()
}

/** The services whose images this host needs. */
export const needingImages = (projects: Projects) =>
  Object.values(projects)
    .flatMap(({ services }) => Object.values(services))
    .filter(({ numbers, mayCome }) => numbers.length > 0 || mayCome)

export const lookAtImages = async (
  docker: Pick<ChildDocker, 'inspectImage'>,
  projects: Projects,
): Promise<Images> => {
  const asked = new Map<string, Promise<string | undefined>>()
  const found = needingImages(projects).map(async ({ spec }) => {
    const key = `${spec.image} ${spec.image_id}`
    asked.set(key, asked.get(key) ?? findImage(docker, spec))
    const name = await asked.get(key)
    return name === undefined ? [] : [[spec.version, name] as const]
  })
  return new Map((await Promise.all(found)).flat())
}
