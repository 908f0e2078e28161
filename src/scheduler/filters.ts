import type { PlacementConstraint } from '../spec/service/service-spec.ts'
import { type ClusterState, type HostRecord, hostName, type ServiceRecord } from './state.ts'

export const DRAINED = 'is drained'

const ARCHS: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' }

const holds = (
  { key, is, value }: PlacementConstraint,
  id: string,
  host: HostRecord,
  work: ClusterState,
): boolean => {
  // No host is a manager, and each does what a manager and a worker of Swarm do.
  if (key === 'node.role') return true
  if (key === 'node.platform.arch') return (host.arch === (ARCHS[value] ?? value)) === is
  const [, of, label = ''] = /^(node|engine)\.labels\.(.+)$/.exec(key) ?? []
  const labels = of === 'node' ? work.orders.get(id)?.labels : host.engineLabels
  const found = of
    ? labels?.[label]
    : { 'node.id': id, 'node.hostname': host.name, 'node.platform.os': 'linux' }[key]
  return (typeof found === 'string' && found.toLowerCase() === value.toLowerCase()) === is
}

/** Why a service cannot run on a host, whatever else runs there; undefined: it can. */
export const checkConstraints = (
  { spec, home }: Pick<ServiceRecord, 'spec' | 'home'>,
  id: string,
  work: ClusterState,
): string | undefined => {
  const host = work.hosts.get(id)
  if (!host) return 'is not known'
  if (work.orders.get(id)?.isDrained) return DRAINED
  const { constraints, of_home, arch, is_global } = spec.placement
  const broken = constraints.find((one) => !holds(one, id, host, work))
  if (broken) return `does not meet ${broken.key} ${broken.is ? '==' : '!='} ${broken.value}`
  if (id === home) return undefined
  if (arch !== undefined && arch !== host.arch) return `cannot run an image for ${arch}`
  // A file that says where a service runs also says that its folders are there.
  const isSaid = is_global || constraints.some(({ key }) => /labels|hostname|id$/.test(key))
  if (of_home.length === 0 || isSaid) return undefined
  return `does not have the ${of_home[0]} of ${hostName(work, home)}`
}

/** What the replicas of a host add up to. */
export type HostLoad = { count: number; memory: number; cpus: number; of: Map<string, number> }

export const emptyLoad = (): HostLoad => ({ count: 0, memory: 0, cpus: 0, of: new Map() })

export const addLoad = (load: HostLoad, name: string, { spec }: ServiceRecord, times = 1): void => {
  load.count += times
  load.memory += times * spec.placement.memory
  load.cpus += times * spec.placement.cpus
  load.of.set(name, (load.of.get(name) ?? 0) + times)
}

/** Why a host has no room for one more replica; undefined: it has. */
export const checkCapacity = (
  name: string,
  { spec }: ServiceRecord,
  host: HostRecord,
  load: HostLoad,
): string | undefined => {
  const { memory, cpus, most_per_host = Number.POSITIVE_INFINITY } = spec.placement
  if ((load.of.get(name) ?? 0) >= most_per_host) return 'has max_replicas_per_node already'
  if (memory > 0 && load.memory + memory > host.memory) return 'has too little memory to reserve'
  // Tenths do not add up exactly.
  if (cpus > 0 && load.cpus + cpus > host.cpus + 1e-6) return 'has too few processors to reserve'
  return undefined
}
