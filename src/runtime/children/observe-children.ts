import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists, inspectWithNetwork } from '../../drivers/docker/inspect.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'

type Reading = Pick<RuntimeDocker, 'listContainers' | 'inspectContainer'>
type Child = Pick<ChildSettings, 'volumes_from' | 'image'>

export type ObservedChildren = {
  own: ContainerInspect
  children: ContainerInspect[]
  /** Of the other containers that `volumes_from` names, by `container:NAME`, those that are there. */
  donors: ReadonlyMap<string, ContainerInspect>
  /** Ids of the images that the children are made of now, by their names. */
  images: ReadonlyMap<string, string>
  /** All containers of the engine that run. */
  running: readonly ContainerSummary[]
}

/** The node's container, all its children's, and those it has volumes from, as they are now. */
export const observeChildren = async (
  docker: Reading & Pick<RuntimeDocker, 'inspectImage'>,
  ownId: string,
  children: readonly Child[] = [],
): Promise<ObservedChildren> => {
  const names = new Set(
    children.flatMap(({ volumes_from }) => volumes_from.filter(isExternalContainer)),
  )
  const [own, ours, running, images, ...donors] = await Promise.all([
    inspectWithNetwork(docker, ownId),
    inspectChildren(docker, ownId),
    docker.listContainers(),
    imagesOf(docker, children),
    ...[...names].map(async (name) => [name, await donorOf(docker, name)] as const),
  ])
  const there = donors.flatMap(([name, found]) => (found ? [[name, found] as const] : []))
  return { own, children: ours, donors: new Map(there), images, running }
}

const imagesOf = async (
  docker: Pick<RuntimeDocker, 'inspectImage'>,
  children: readonly Child[],
): Promise<ReadonlyMap<string, string>> => {
  const names = [...new Set(children.map(({ image }) => image))]
  const found = await Promise.all(
    names.map((name) =>
      docker.inspectImage(name).catch((error: unknown) => {
        // A name that is none, or an image that the engine cannot read, must not keep others from starting.
        if (isDockerError(error)) return undefined
        throw error
      }),
    ),
  )
  return new Map(names.flatMap((name, at) => (found[at] ? [[name, found[at].Id] as const] : [])))
}

const DONOR = 'container:'

/** Whether an item of `volumes_from` is no child but any container of the engine. */
export const isExternalContainer = (from: string): boolean => from.startsWith(DONOR)

const donorOf = (docker: Reading, from: string): Promise<ContainerInspect | undefined> =>
  inspectIfExists(docker, from.slice(DONOR.length))

/** The containers of the children of the node container `owner`, the first made first. */
export const inspectChildren = async (
  docker: Reading,
  owner: string,
): Promise<ContainerInspect[]> => {
  const labels = [`${LABEL.owner}=${owner}`, LABEL.child]
  const listed = await docker.listContainers({ all: true, labels })
  const inspected = await Promise.all(listed.map(({ Id }) => inspectIfExists(docker, Id)))
  return inspected
    .filter((one) => one !== undefined)
    .sort((a, b) => Date.parse(a.Created) - Date.parse(b.Created))
}
