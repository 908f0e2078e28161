// The part of each pass over a host's replicas that concerns their Compose networks: it keeps the
// Docker networks, leases addresses, holds replicas back until they are routed, and reports their
// endpoints.

import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { monotonicNow } from '../../lib/time.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import { LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { TaskDependency } from '../reconciler/task.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import type { ObservedReplica, ObservedReplicas } from '../replicas/observed-replicas.ts'
import { replicaName } from '../replicas/replica-container.ts'
import { findImageFetch } from '../replicas/required-images.ts'
import type { Replica } from '../replicas/rollout.ts'
import { type ContainerNetworks, planContainerNetworks } from './container-networks.ts'
import { occupiedAddresses } from './held-addresses.ts'
import { type ContainerAddresses, leaseAddresses, NO_LEASES } from './leases.ts'
import {
  createNetworkKeeper,
  type NetworkKeeperOptions,
  type NetworkObservation,
} from './network-keeper.ts'
import { type ExtraEndpoint, isFinishedOneOff } from './one-off-endpoints.ts'
import type { StartBlocker } from './plan-networks.ts'
import {
  assignedNetworks,
  findStaleContainers,
  findStoppingEndpoints,
  type NetworkedReplica,
  toLeaseRequest,
  toReplicaEndpoint,
} from './replica-addresses.ts'
import { createStartGate, type RouterReadiness } from './start-gate.ts'

/** What replicas need from the host's router. Wake the supervisor when an answer may have changed. */
export type Routing = RouterReadiness & {
  /** The options in the host's resolv.conf. */
  hostDnsOptions(): readonly string[]
  /** The address through which the node reaches an address of a local endpoint. */
  probeAddress(ipv4: string): string | undefined
  /** The names of the hosts whose routers have yet to drop a draining container. */
  awaitedRouters(drainId: string): readonly string[]
  /** The addresses of local endpoints that have open connections. */
  usedAddresses(): Promise<ReadonlySet<string>>
}

export type ReplicaNetworksOptions = NetworkKeeperOptions & {
  routing: Routing
  /** Called in each pass, with all containers of the engine. */
  extraEndpoints?(
    containers: readonly ContainerSummary[],
    assignments: HostAssignments,
  ): readonly ExtraEndpoint[]
}

/** What its networks add to the task of a replica. */
export type ReplicaNetworking = {
  settings?: ContainerNetworks | undefined
  dependencies: TaskDependency[]
}

type PassInput = {
  assignments: HostAssignments
  replicas: readonly Replica[]
  containers: readonly ObservedContainer[]
  /** By container id. */
  inspects: ReadonlyMap<string, ContainerInspect>
  engine: NetworkObservation
  /** The images that are being fetched, by image id. */
  fetching: ReadonlyMap<string, ImageFetchProgress>
}

export type NetworkPass = {
  /** Those of the input, marked where they must be replaced or removed. */
  containers: ObservedContainer[]
  /** By replica id. */
  replicas: ReadonlyMap<string, ReplicaNetworking>
  wakeAt: number
  /** `observed`: by replica id. */
  report(
    observed: ReadonlyMap<string, ObservedReplica>,
  ): Pick<ObservedReplicas, 'endpoints' | 'networks' | 'networkProblems'>
}

export const createReplicaNetworks = (options: ReplicaNetworksOptions) => {
  const keeper = createNetworkKeeper(options)
  const gate = createStartGate(options.routing)
  let leases = NO_LEASES

  const lease = ({ assignments, replicas, inspects, engine }: PassInput) => {
    const all = [...inspects.values()]
    const located = replicas.map((replica) => ({
      ...replica,
      containers: all.filter(({ Config }) => Config.Labels[LABEL.replica] === replica.id),
    }))
    const requests = located
      .filter(({ intent, spec }) => intent === 'run' && spec.networking)
      .map((replica) => toLeaseRequest(replica, assignments))
    const extras = options.extraEndpoints?.(engine.containers, assignments) ?? []
    const occupied = engine.containers
      .filter((container) => !isFinishedOneOff(container))
      .flatMap(({ Labels, NetworkSettings }) => occupiedAddresses(Labels, NetworkSettings.Networks))
    leases = leaseAddresses([...requests, ...extras], new Set(occupied), leases)
    const leasedTo = (id: string): ContainerAddresses => leases.addresses.get(id) ?? {}
    return {
      replicas: located.map((replica): NetworkedReplica => {
        const { networks } = requests.find(({ id }) => id === replica.id) ?? {}
        return {
          ...replica,
          ...(networks && { lease: { networks, addresses: leasedTo(replica.id) } }),
        }
      }),
      extraEndpoints: [
        ...extras.map((extra) => toExtraEndpoint(extra, leasedTo(extra.id))),
        ...findStoppingEndpoints(all, replicas, assignments),
      ],
    }
  }

  const plan = (input: PassInput): NetworkPass => {
    const { assignments, engine } = input
    const state = keeper.reconcile(assignments, engine, (id) =>
      findStartBlocker(id, input, options.routing),
    )
    const { replicas, extraEndpoints } = lease(input)
    const stale = new Set(replicas.flatMap((each) => findStaleContainers(each, engine.networks)))
    const waits = gate(replicas, {
      ...state,
      containers: engine.containers,
      stale,
      now: monotonicNow(),
    })
    return {
      containers: input.containers.map((container) => ({
        ...container,
        isStale: stale.has(container.id),
        isEvicted: state.evicted.has(container.id),
      })),
      replicas: new Map(
        replicas.map((replica) => {
          const dependencies = waits.dependencies.get(replica.id) ?? []
          const settings = toSettings(replica, assignments, options.routing.hostDnsOptions())
          return [replica.id, { settings, dependencies }]
        }),
      ),
      wakeAt: Math.min(state.wakeAt, waits.wakeAt),
      report: (observed) => ({
        endpoints: replicas
          .flatMap((replica) => toReplicaEndpoint(replica, observed.get(replica.id)) ?? [])
          .concat(extraEndpoints),
        networks: state.kept,
        networkProblems: new Map(
          [...state.pending].flatMap(([name, problem]) => (problem ? [[name, problem]] : [])),
        ),
      }),
    }
  }

  return { observe: keeper.observe, plan }
}

/** Undefined also if the replica gets no successor on this host. */
const findStartBlocker = (
  replicaId: string,
  { assignments, fetching }: PassInput,
  router: RouterReadiness,
): StartBlocker | undefined => {
  const slot = parseReplicaId(replicaId)
  const assignment = assignments[slot.project]?.services[slot.service]
  if (!assignment?.numbers.includes(slot.number)) return undefined
  const networks = Object.values(assignedNetworks(slot, assignments))
  if (networks.length > 0 && !router.isConfigured()) return 'router'
  if (networks.some(({ isUnusable }) => isUnusable)) return 'network'
  return findImageFetch(assignment.spec, fetching) && 'image'
}

const toSettings = (
  replica: NetworkedReplica,
  assignments: HostAssignments,
  hostDnsOptions: readonly string[],
): ContainerNetworks | undefined => {
  if (!replica.lease) return undefined
  const container = { ...replica, name: replicaName(replica), usesAliases: true }
  return {
    ...planContainerNetworks(container, replica.lease.addresses, assignments),
    hostDnsOptions,
  }
}

const toExtraEndpoint = (
  { id, service, names, oneOff, state, held }: ExtraEndpoint,
  leased: ContainerAddresses,
): ContainerEndpoint => ({
  id,
  service,
  names,
  ...(oneOff && { oneOff }),
  state,
  addresses: { ...leased, ...held },
})
