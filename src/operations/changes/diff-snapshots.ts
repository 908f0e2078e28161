// What a command has changed, from the state of its project before and after it. Pure.

import type { ResourceAction, ResourceChange } from '../../lib/terminal/resource-change.ts'
import type { ServiceView } from '../../views/service-view.ts'

export type ContainerSnapshot = {
  /** The same for a container and its replacement. */
  replica: string
  service: string
  name: string
  id: string
  isRunning: boolean
  /** Undefined if it has never run. */
  startedAt: string | undefined
}

export type EngineSnapshot = {
  hostId: string
  containers: readonly ContainerSnapshot[]
  networks: readonly string[]
  volumes: readonly string[]
}

export type ProjectSnapshot = {
  /** Those that have answered. */
  engines: readonly EngineSnapshot[]
  services: readonly Pick<ServiceView, 'name' | 'version' | 'wanted' | 'schedule'>[]
}

export type ChangeScope = {
  /** Other services count only if they are removed: they may crash or scale at any time. */
  deployed: readonly string[]
  /** The services with new settings that are no part of a version, such as constraints. */
  configured: readonly string[]
}

/** Networks and volumes appear only when they are created; `down` reports their removal. */
export const diffSnapshots = (
  before: ProjectSnapshot,
  after: ProjectSnapshot,
  scope: ChangeScope,
): ResourceChange[] => {
  const [earlier, later] = [onCommonHosts(before, after), onCommonHosts(after, before)]
  const created = (kind: 'Network' | 'Volume', field: 'networks' | 'volumes'): ResourceChange[] =>
    [...new Set(later.engines.flatMap((engine) => engine[field]))]
      .filter((name) => !before.engines.some((engine) => engine[field].includes(name)))
      .map((name) => ({ kind, name, action: 'create' }))
  const removed = listServices(earlier).filter((name) => !findService(later, name))
  const services = [...new Set([...removed, ...scope.deployed])]
  return [
    ...created('Network', 'networks'),
    ...created('Volume', 'volumes'),
    ...services.flatMap((name) => diffService(name, earlier, later, scope)),
  ]
}

/** A host that has failed or come back in between has not changed its containers. */
const onCommonHosts = (snapshot: ProjectSnapshot, other: ProjectSnapshot): ProjectSnapshot => ({
  ...snapshot,
  engines: snapshot.engines.filter(({ hostId }) =>
    other.engines.some((each) => each.hostId === hostId),
  ),
})

const listContainers = ({ engines }: ProjectSnapshot) =>
  engines.flatMap(({ containers }) => containers)

const listServices = (snapshot: ProjectSnapshot): string[] => [
  ...snapshot.services.map(({ name }) => name),
  ...listContainers(snapshot).map(({ service }) => service),
]

const findService = ({ services }: ProjectSnapshot, name: string) =>
  services.find((service) => service.name === name)

/** The service itself is named if none of its containers shows the change. */
const diffService = (
  name: string,
  before: ProjectSnapshot,
  after: ProjectSnapshot,
  { configured }: ChangeScope,
): ResourceChange[] => {
  const [old, current] = [findService(before, name), findService(after, name)]
  const own = (snapshot: ProjectSnapshot) =>
    listContainers(snapshot).filter(({ service }) => service === name)
  // The containers of a scheduled job come and go by themselves.
  const containers = current?.schedule ? [] : diffContainers(own(before), own(after))
  if (containers.length > 0) return containers
  const isSame = old?.version === current?.version && old?.wanted === current?.wanted
  if (isSame && !configured.includes(name)) return []
  return [{ kind: 'Service', name, action: !old ? 'create' : current ? 'recreate' : 'remove' }]
}

const diffContainers = (
  before: readonly ContainerSnapshot[],
  after: readonly ContainerSnapshot[],
): ResourceChange[] => {
  const names = new Map([...after, ...before].map(({ replica, name }) => [replica, name]))
  return [...names].flatMap(([replica, name]) => {
    const [old, current] = [before, after].map((all) =>
      all.find((each) => each.replica === replica),
    )
    return findActions(old, current).map(
      (action): ResourceChange => ({ kind: 'Container', name, action }),
    )
  })
}

const findActions = (
  old: ContainerSnapshot | undefined,
  current: ContainerSnapshot | undefined,
): ResourceAction[] => {
  if (!current) return old?.isRunning ? ['stop', 'remove'] : ['remove']
  if (old?.id !== current.id) {
    const creation = old ? 'recreate' : 'create'
    return current.startedAt ? [creation, 'start'] : [creation]
  }
  if (old.startedAt === current.startedAt) return []
  return [old.isRunning ? 'restart' : 'start']
}
