import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists, inspectWithNetwork } from '../../drivers/docker/inspect.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'

type InspectDocker = Pick<RuntimeDocker, 'listContainers' | 'inspectContainer'>
type ChildReferences = Pick<ChildSettings, 'volumes_from' | 'image'>

export type ObservedChildren = {
  node: ContainerInspect
  children: ContainerInspect[]
  /** The existing containers that `volumes_from` names as `container:NAME`, keyed by that entry. */
  externalContainers: ReadonlyMap<string, ContainerInspect>
  /** The id that each child's image name resolves to now. */
  imageIds: ReadonlyMap<string, string>
  /** All running containers of the engine. */
  running: readonly ContainerSummary[]
}

const EXTERNAL_PREFIX = 'container:'

export const observeChildren = async (
  docker: InspectDocker & Pick<RuntimeDocker, 'inspectImage'>,
  nodeId: string,
  settings: readonly ChildReferences[] = [],
): Promise<ObservedChildren> => {
  const [node, children, running, imageIds, externalContainers] = await Promise.all([
    inspectWithNetwork(docker, nodeId),
    inspectChildren(docker, nodeId),
    docker.listContainers(),
    resolveImageIds(docker, settings),
    inspectExternalContainers(docker, settings),
  ])
  return { node, children, externalContainers, imageIds, running }
}

/** The containers of the children of the node container `nodeId`, oldest first. */
export const inspectChildren = async (
  docker: InspectDocker,
  nodeId: string,
): Promise<ContainerInspect[]> => {
  const labels = [`${LABEL.owner}=${nodeId}`, LABEL.child]
  const listed = await docker.listContainers({ all: true, labels })
  const inspects = await Promise.all(listed.map(({ Id }) => inspectIfExists(docker, Id)))
  return inspects
    .filter((inspect) => inspect !== undefined)
    .sort((a, b) => Date.parse(a.Created) - Date.parse(b.Created))
}

/** Whether an entry of `volumes_from` names an arbitrary container rather than a sibling. */
export const isExternalContainer = (source: string): boolean => source.startsWith(EXTERNAL_PREFIX)

const resolveImageIds = (
  docker: Pick<RuntimeDocker, 'inspectImage'>,
  settings: readonly ChildReferences[],
) =>
  lookUpEach(
    settings.map(({ image }) => image),
    async (name) => {
      const image = await docker.inspectImage(name).catch((error: unknown) => {
        // An invalid name or an unreadable image must not keep other children from starting.
        if (isDockerError(error)) return undefined
        throw error
      })
      return image?.Id
    },
  )

const inspectExternalContainers = (docker: InspectDocker, settings: readonly ChildReferences[]) =>
  lookUpEach(
    settings.flatMap(({ volumes_from }) => volumes_from.filter(isExternalContainer)),
    (source) => inspectIfExists(docker, source.slice(EXTERNAL_PREFIX.length)),
  )

/** Looks up each distinct key concurrently, and leaves out those without a value. */
const lookUpEach = async <Value>(
  keys: readonly string[],
  lookUp: (key: string) => Promise<Value | undefined>,
): Promise<Map<string, Value>> => {
  const entries = [...new Set(keys)].map(async (key) => {
    const value = await lookUp(key)
    return value === undefined ? [] : [[key, value] as const]
  })
  return new Map((await Promise.all(entries)).flat())
}
