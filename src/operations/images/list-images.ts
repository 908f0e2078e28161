import {
  type ClusterEngines,
  type HostEngine,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import type { ImageInspect } from '../../drivers/docker/client.ts'
import { splitTag } from '../../drivers/docker/image-ref.ts'
import { formatImagePlatform } from '../../drivers/docker/platform.ts'
import {
  type ContainerSelection,
  listEngineContainers,
  type ProjectContainer,
} from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'

/** The fields of `docker compose images --format json`, and `Host`. */
export type ContainerImage = {
  ID: string
  ContainerName: string
  Repository: string
  Tag: string
  Platform: string
  Size: number
  Created?: string
  LastTagTime?: string
  Host: string
}

/** The engine reports an id in place of a name that has since moved to another image. */
const splitName = (ref: string): [repository: string, tag: string] => {
  if (ref.startsWith('sha256:')) return ['', '']
  const [name = ''] = ref.split('@')
  const [repository, tag] = splitTag(name)
  return [repository, name === repository && name !== ref ? '' : tag]
}

const describeImage = (
  { container, host, summary }: ProjectContainer,
  image: ImageInspect | undefined,
): ContainerImage => {
  const [Repository, Tag] = splitName(summary.Image)
  const taggedAt = image?.Metadata?.LastTagTime ?? ''
  return {
    ID: summary.ImageID,
    ContainerName: container,
    Repository,
    Tag,
    Platform: image ? formatImagePlatform(image) : '',
    Size: image?.Size ?? 0,
    ...(image?.Created && { Created: image.Created }),
    ...(Date.parse(taggedAt) > 0 && { LastTagTime: taggedAt }),
    Host: host,
  }
}

/** The image of each selected container on all reachable hosts, sorted by the container's name. */
export const listContainerImages = async (
  { engines }: ClusterEngines,
  selection: ContainerSelection,
  context: OperationContext,
): Promise<ContainerImage[]> => {
  const read = async (engine: HostEngine): Promise<ContainerImage[]> => {
    const containers = await listEngineContainers(engine, { ...selection, withOneOffs: true })
    const images = new Map<string, ImageInspect | undefined>()
    for (const id of new Set(containers.map(({ summary }) => summary.ImageID)))
      images.set(id, await engine.docker.inspectImage(id))
    return containers.map((found) => describeImage(found, images.get(found.summary.ImageID)))
  }
  return (await readEachEngine(engines, read, context)).sort((a, b) =>
    a.ContainerName.localeCompare(b.ContainerName),
  )
}
