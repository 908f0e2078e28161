// The filters that decide whether a host may run a replica. Each returns undefined if the host
// passes, or else the reason, worded to follow the host's name: "h2 is drained".

import {
  hostBoundResources,
  isSystemSpec,
  maxReplicasPerHost,
  type PlacementConstraint,
} from '../spec/service/service-spec.ts'
import {
  constraintCapability,
  describeCapability,
  selectsHosts,
} from '../spec/versions/capabilities.ts'
import { checkNetworks } from './addresses/host-fit.ts'
import { checkPaths } from './mounted-paths.ts'
import {
  type ClusterState,
  type HostRecord,
  hostName,
  type ServiceRecord,
  type ServiceVersion,
} from './state.ts'

/** The replicas on a host and the resources that they reserve. */
export type HostLoad = {
  replicas: number
  memory: number
  cpus: number
  /** Replica counts by service key. */
  byService: Map<string, number>
}

export const isDrained = (state: ClusterState, hostId: string): boolean =>
  state.hostSpecs.get(hostId)?.isDrained === true

type Filter<Input> = (input: Input) => string | undefined

type CandidateHost = { hostId: string; host: HostRecord; state: ClusterState }

type ConstraintInput = CandidateHost & { service: ServiceVersion }

type CapacityInput = {
  serviceKey: string
  service: ServiceRecord
  host: HostRecord
  load: HostLoad
}

const firstRejection = <Input>(filters: readonly Filter<Input>[], input: Input) => {
  for (const filter of filters) {
    const reason = filter(input)
    if (reason !== undefined) return reason
  }
  return undefined
}

/** Why a service cannot run on a host, whatever else runs there. */
export const checkConstraints = (
  service: ServiceVersion,
  hostId: string,
  state: ClusterState,
): string | undefined => {
  const host = state.hosts.get(hostId)
  return host ? firstRejection(CONSTRAINT_FILTERS, { service, hostId, host, state }) : 'is unknown'
}

/** Why a host has no room for one more replica of a service. */
export const checkCapacity = (input: CapacityInput): string | undefined =>
  firstRejection(CAPACITY_FILTERS, input)

const drainFilter: Filter<ConstraintInput> = ({ service, hostId, state }) =>
  isDrained(state, hostId) && !isSystemSpec(service.spec) ? 'is drained' : undefined

const placementConstraintFilter: Filter<ConstraintInput> = (input) =>
  checkPlacementConstraints(input.service.spec.placement.constraints, input)

export const checkPlacementConstraints = (
  constraints: readonly PlacementConstraint[],
  input: CandidateHost,
): string | undefined => {
  const unmet = constraints.find((constraint) => !meetsConstraint(constraint, input))
  const capability = unmet && constraintCapability(unmet)
  if (capability) return `runs a Serfnode that is too old for ${describeCapability(capability)}`
  return unmet && `does not meet ${unmet.key} ${unmet.is ? '==' : '!='} ${unmet.value}`
}

/**
 * Only `platform` lets the home host emulate another processor. A spec without `image_arch` is from
 * before that rule, and keeps running where it does.
 */
const platformFilter: Filter<ConstraintInput> = ({ service, hostId, host }) => {
  const {
    placement: { arch },
    image_platform,
    image_arch,
  } = service.spec
  const mayEmulate = hostId === service.home && (image_platform !== undefined || !image_arch)
  const canRun = mayEmulate || arch === undefined || arch === host.arch
  return canRun ? undefined : `cannot run an image for ${arch}`
}

/** A Compose file that says where a service runs also vouches for its devices and networks there. */
const hostBoundResourceFilter: Filter<ConstraintInput> = ({ service, hostId, state }) => {
  const [resource] = hostBoundResources(service.spec)
  if (resource === undefined || hostId === service.home || selectsHosts(service.spec))
    return undefined
  const home = hostName(state, service.home)
  return `is ruled out: the service is pinned to ${home} because it ${describeResourceUse(resource)}`
}

const pathFilter: Filter<ConstraintInput> = ({ service, hostId, state }) =>
  checkPaths(service.spec, hostId, state)

const networkFilter: Filter<ConstraintInput> = ({ service, host, state }) =>
  checkNetworks(service.spec, host, state)

const CONSTRAINT_FILTERS = [
  drainFilter,
  platformFilter,
  placementConstraintFilter,
  hostBoundResourceFilter,
  pathFilter,
  networkFilter,
]

const maxReplicasFilter: Filter<CapacityInput> = ({ serviceKey, service, load }) =>
  (load.byService.get(serviceKey) ?? 0) >= maxReplicasPerHost(service.spec)
    ? service.spec.members
      ? 'has another member'
      : 'has reached max_replicas_per_node'
    : undefined

const memoryFilter: Filter<CapacityInput> = ({ service, host, load }) => {
  const { memory } = service.spec.placement
  const isFull = memory > 0 && load.memory + memory > host.memory
  return isFull ? 'has too little unreserved memory' : undefined
}

/** Fractions of a CPU do not add up exactly. */
const CPU_TOLERANCE = 1e-6

const cpuFilter: Filter<CapacityInput> = ({ service, host, load }) => {
  const { cpus } = service.spec.placement
  const isFull = cpus > 0 && load.cpus + cpus > host.cpus + CPU_TOLERANCE
  return isFull ? 'has too few unreserved CPUs' : undefined
}

const CAPACITY_FILTERS = [maxReplicasFilter, memoryFilter, cpuFilter]

const ARCH_ALIASES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' }

const meetsConstraint = ({ key, is, value }: PlacementConstraint, input: CandidateHost) => {
  // Every host does the work of both a Swarm manager and a worker.
  if (key === 'node.role') return true
  if (key === 'node.platform.arch') {
    return (input.host.arch === (ARCH_ALIASES[value] ?? value)) === is
  }
  const actual = hostAttribute(key, input)
  return (typeof actual === 'string' && actual.toLowerCase() === value.toLowerCase()) === is
}

const hostAttribute = (key: string, { hostId, host, state }: CandidateHost): unknown => {
  const [, scope, label = ''] = /^(node|engine)\.labels\.(.+)$/.exec(key) ?? []
  if (scope === 'node') return state.hostSpecs.get(hostId)?.labels?.[label]
  if (scope === 'engine') return host.engineLabels[label]
  return { 'node.id': hostId, 'node.hostname': host.name, 'node.platform.os': 'linux' }[key]
}

const RESOURCE_USES = new Map([
  ['UDP port', 'publishes a UDP port'],
  ['device', 'uses a device'],
  ['shared volume', 'shares volumes through volumes_from'],
  ['network', "uses that host's network"],
])

const describeResourceUse = (resource: string): string =>
  RESOURCE_USES.get(resource) ?? `uses the ${resource}`
