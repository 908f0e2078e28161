// The part of each pass over a host's replicas that concerns their Compose networks: it keeps the
// Docker networks, leases addresses, holds replicas back until they are routed, and reports their
// endpoints. The methods are listed in the order of a pass.
import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { monotonicNow } from '../../lib/time.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { TaskDependency } from '../reconciler/task.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import type { ObservedReplica, ObservedReplicas } from '../replicas/observed-replicas.ts'
import { replicaName } from '../replicas/replica-container.ts'
import type { Replica } from '../replicas/rollout.ts'
import { type ContainerNetworks, planContainerNetworks } from './container-networks.ts'
import { ipv4Addresses, occupiedAddresses } from './held-addresses.ts'
import { type LeaseRequest, leaseAddresses, NO_LEASES } from './leases.ts'
import {
  createNetworkKeeper,
  type NetworkKeeperOptions,
  type NetworkObservation,
} from './network-keeper.ts'
import {
  addressesOf,
  hasStaleNetworks,
  toLeaseRequest,
  toReplicaEndpoint,
} from './replica-addresses.ts'
import {
  awaitFreeAddresses,
  awaitNetworks,
  awaitRouter,
  ROUTER_PROBLEM_GRACE_MS,
  ROUTER_TIMEOUT_MS,
} from './start-gate.ts'

/** What replicas need from the host's router. Wake the supervisor when an answer may have changed. */
export type Routing = {
  /** Whether the configuration in effect knows all these IPv4 addresses of local endpoints. */
  isRouted(addresses: readonly string[]): boolean
  /** Why the latest configuration is not in effect. */
  problem(): string | undefined
  /** The address through which the node reaches an address of a local endpoint. */
  probeAddress(ipv4: string): string | undefined
  /** The addresses of local endpoints that have open connections. */
  usedAddresses(): Promise<ReadonlySet<string>>
}

/** A container that is not a replica, and has or needs addresses. */
export type ExtraEndpoint = Omit<ContainerEndpoint, 'addresses'> & LeaseRequest

export type ReplicaNetworksOptions = NetworkKeeperOptions & {
  routing: Routing
  /** Called in each pass, with all containers of the engine. */
  extraEndpoints?(
    containers: readonly ContainerSummary[],
    assignments: HostAssignments,
  ): readonly ExtraEndpoint[]
}

/** What its networks add to the task of a replica. */
export type ReplicaNetworking = { settings?: ContainerNetworks; dependencies: TaskDependency[] }

type PassInput = {
  assignments: HostAssignments
  replicas: readonly Replica[]
  containers: readonly ObservedContainer[]
  /** By container id. */
  inspects: ReadonlyMap<string, ContainerInspect>
  engine: NetworkObservation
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
  const { routing } = options
  const keeper = createNetworkKeeper(options)
  let leases = NO_LEASES
  /** By replica id: since when its container has been waiting for the router. */
  let unroutedSince = new Map<string, number>()

  const plan = ({
    assignments,
    replicas,
    containers,
    inspects,
    engine,
  }: PassInput): NetworkPass => {
    const state = keeper.reconcile(assignments, engine)
    const containersOf = ({ id }: Replica) =>
      [...inspects.values()].filter(({ Config }) => Config.Labels[LABEL.replica] === id)
    const requests = replicas
      .filter(({ intent, spec }) => intent === 'run' && spec.networking)
      .map((replica) => toLeaseRequest(replica, containersOf(replica), assignments))
    const extras = options.extraEndpoints?.(engine.containers, assignments) ?? []
    const occupied = engine.containers.flatMap(({ Labels, NetworkSettings }) =>
      occupiedAddresses(Labels, NetworkSettings.Networks),
    )
    leases = leaseAddresses([...requests, ...extras], new Set(occupied), leases)
    const leasedTo = (id: string) => leases.addresses.get(id) ?? {}
    const replicaLeases = new Map(
      requests.map((request) => [request.id, { request, addresses: leasedTo(request.id) }]),
    )

    const now = monotonicNow()
    const earlierWaits = unroutedSince
    unroutedSince = new Map()
    const awaitStart = (replica: Replica): TaskDependency[] => {
      const own = containersOf(replica)
      if (own.some(({ Id }) => state.evicted.has(Id)))
        return [{ type: 'external', description: 'its network', blocks: 'every-start' }]
      const addresses = addressesOf(own.find(({ State }) => !State.Running))
      const ipv4 = ipv4Addresses(addresses)
      if (ipv4.length === 0) return []
      if (routing.isRouted(ipv4)) return awaitFreeAddresses(replica, addresses, engine.containers)
      const since = earlierWaits.get(replica.id) ?? now
      unroutedSince.set(replica.id, since)
      return [awaitRouter(now - since, routing.problem())]
    }

    const stale = new Set<string>()
    const toNetworking = (replica: Replica): ReplicaNetworking => {
      const lease = replicaLeases.get(replica.id)
      if (!lease) return { dependencies: awaitStart(replica) }
      for (const container of containersOf(replica)) {
        if (hasStaleNetworks(container, replica, lease.addresses, engine.networks))
          stale.add(container.Id)
      }
      const container = { ...replica, name: replicaName(replica), usesAliases: true }
      const missing = awaitNetworks(replica, lease, state.pending)
      return {
        settings: planContainerNetworks(container, lease.addresses, assignments),
        dependencies: missing.length > 0 ? missing : awaitStart(replica),
      }
    }
    const networking = new Map(replicas.map((replica) => [replica.id, toNetworking(replica)]))

    const deadlines = [...unroutedSince.values()]
      .flatMap((since) => [since + ROUTER_PROBLEM_GRACE_MS, since + ROUTER_TIMEOUT_MS])
      .filter((at) => at > now)
    const extraEndpoints = extras.map(({ id, service, names, oneOff, state, held }) => {
      const addresses = { ...leasedTo(id), ...held }
      return { id, service, names, ...(oneOff && { oneOff }), state, addresses }
    })
    return {
      containers: containers.map((container) => ({
        ...container,
        ...(stale.has(container.id) && { isStale: true }),
        ...(state.evicted.has(container.id) && { isEvicted: true }),
      })),
      replicas: networking,
      wakeAt: Math.min(state.wakeAt, ...deadlines),
      report: (observed) => ({
        endpoints: [
          ...replicas.flatMap(
            (replica) =>
              toReplicaEndpoint(
                replica,
                observed.get(replica.id) ?? {},
                replicaLeases.get(replica.id),
              ) ?? [],
          ),
          ...extraEndpoints,
        ],
        networks: state.kept,
        networkProblems: [...state.pending.values()].filter((problem) => problem !== undefined),
      }),
    }
  }

  return { observe: keeper.observe, plan }
}
