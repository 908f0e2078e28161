// Relates a replica to its addresses: which it needs, whether its container still has the right
// ones, and the endpoints that the host reports for them. Pure.
import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { normalizeIp } from '../../lib/ip.ts'
import { parseReplicaId, toServiceKey } from '../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { type InterfaceAddresses, routedAttachments } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import type { AssignedNetwork, HostAssignments } from '../replicas/assignments.ts'
import type { ObservedReplica } from '../replicas/observed-replicas.ts'
import { replicaName } from '../replicas/replica-container.ts'
import type { Replica } from '../replicas/rollout.ts'
import { ipv4Addresses, leasedAddresses } from './held-addresses.ts'
import type { ContainerAddresses, LeaseRequest } from './leases.ts'

export type NetworkedReplica = Replica & {
  containers: readonly ContainerInspect[]
  /** Present if it is to run its service's current version, and that is not a legacy one. */
  lease?: Pick<LeaseRequest, 'networks'> & { addresses: ContainerAddresses }
}

export const addressesOf = (container: ContainerInspect | undefined): ContainerAddresses =>
  container ? leasedAddresses(container.Config.Labels, container.NetworkSettings.Networks) : {}

/** By name: the cluster networks of a service's current version. */
export const assignedNetworks = (
  { project, service }: Pick<Replica, 'project' | 'service'>,
  assignments: HostAssignments,
): Record<string, AssignedNetwork> => {
  const { spec, networks = {} } = assignments[project]?.services[service] ?? {}
  const names = routedAttachments(spec?.networking).map(({ network }) => network.name)
  return Object.fromEntries(Object.entries(networks).filter(([name]) => names.includes(name)))
}

/** While a replica has two containers, the addresses of the newer one count. */
export const toLeaseRequest = (
  replica: NetworkedReplica,
  assignments: HostAssignments,
): LeaseRequest => ({
  id: replica.id,
  networks: assignedNetworks(replica, assignments),
  holdsServiceAddress: replica.spec.networking?.addressing === 'direct' && replica.number === 1,
  held: Object.fromEntries(
    replica.containers
      .toSorted((a, b) => Date.parse(a.Created) - Date.parse(b.Created))
      .flatMap((container) => Object.entries(addressesOf(container))),
  ),
})

/** The ids of its containers that have the current version, but no longer the right networks. */
export const findStaleContainers = (
  { spec, lease, containers }: NetworkedReplica,
  networks: readonly DockerNetwork[],
): string[] => {
  const isStaleOn = (container: ContainerInspect, name: string): boolean => {
    const current = networks.find(({ Name }) => Name === name)
    const endpoint = container.NetworkSettings.Networks[name]
    // The agent died before it had connected the container. A user's disconnect is respected.
    if (!endpoint) return current !== undefined && container.State.Status === 'created'
    // Podman may give the name as the id.
    if (current && ![current.Id, name, ''].includes(endpoint.NetworkID ?? '')) return true
    return differ(addressesOf(container)[name], lease?.addresses[name])
  }
  const attachments = (lease && spec.networking?.attachments) ?? []
  const [routed] = routedAttachments(spec.networking)
  const router = routed && lease?.networks[routed.network.name]?.layout.router
  const isStale = (container: ContainerInspect): boolean =>
    attachments.some(({ network }) => isStaleOn(container, network.name)) ||
    (router !== undefined && (container.HostConfig.Dns?.[0] ?? router) !== router)
  return containers
    .filter(
      (container) => container.Config.Labels[LABEL.spec] === spec.version && isStale(container),
    )
    .map(({ Id }) => Id)
}

const differ = (held?: InterfaceAddresses, leased?: InterfaceAddresses): boolean => {
  if (!held || !leased) return false
  const isIpv6Wrong = held.ipv6 && leased.ipv6 && held.ipv6 !== normalizeIp(leased.ipv6)
  return held.ipv4 !== leased.ipv4 || Boolean(isIpv6Wrong)
}

/** A running container keeps its addresses until it is replaced. */
export const reportedAddresses = (
  { lease }: NetworkedReplica,
  container: ContainerInspect | undefined,
): ContainerAddresses => {
  const held = addressesOf(container)
  if (!lease || container?.State.Running) return { ...lease?.addresses, ...held }
  // The scheduler adds an address to the slice if a container has it and no other host does.
  const stillNeeded = Object.entries(held).filter(([name]) => lease.networks[name])
  return { ...Object.fromEntries(stillNeeded), ...lease.addresses }
}

/** Undefined if the replica neither is on a cluster network nor is going to be. */
export const toReplicaEndpoint = (
  replica: NetworkedReplica,
  { container, isReady, isPrimary }: Partial<ObservedReplica> = {},
): ContainerEndpoint | undefined => {
  const { id, project, service, spec, intent, drain, lease } = replica
  const addresses = reportedAddresses(replica, container)
  if (Object.keys({ ...addresses, ...lease?.networks }).length === 0) return undefined
  // A legacy container that awaits its replacement has none of these addresses.
  const isServing = container?.State.Running && ipv4Addresses(addressesOf(container)).length > 0
  const runningState = intent === 'drain' ? 'draining' : isReady ? 'ready' : 'running'
  const { Hostname } = spec.container
  return {
    id,
    service: toServiceKey(project, service),
    names: [replicaName(replica), ...(Hostname ? [Hostname] : [])],
    state: isServing ? runningState : 'reserved',
    ...(drain && { drain }),
    ...(isPrimary && { isPrimary }),
    addresses,
  }
}

/**
 * The containers that still run although they are no replicas any more. They get no connections, but
 * their `pre_stop` hooks and their shutdown need names and routes.
 */
export const findStoppingEndpoints = (
  containers: readonly ContainerInspect[],
  replicas: readonly Replica[],
  assignments: HostAssignments,
): ContainerEndpoint[] => {
  const ids = new Set(replicas.map(({ id }) => id))
  return containers.flatMap((container): ContainerEndpoint[] => {
    const id = container.Config.Labels[LABEL.replica]
    if (id === undefined || ids.has(id) || !container.State.Running) return []
    const slot = parseReplicaId(id)
    const { project, service } = slot
    const spec = assignments[project]?.services[service]?.spec
    const addresses = addressesOf(container)
    if (!spec || Object.keys(addresses).length === 0) return []
    // The other members still call it by name while it hands its work over.
    const names = spec.members ? [replicaName({ ...slot, spec })] : []
    return [{ id, service: toServiceKey(project, service), names, state: 'reserved', addresses }]
  })
}
