// Relates a replica to its addresses: which it needs, whether its container still has the right
// ones, and what the cluster is told about them. Pure.
import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { normalizeIp } from '../../lib/ip.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { routedAttachments } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import type { AssignedNetwork, HostAssignments } from '../replicas/assignments.ts'
import type { ObservedReplica } from '../replicas/observed-replicas.ts'
import { replicaName } from '../replicas/replica-container.ts'
import type { Replica } from '../replicas/rollout.ts'
import { leasedAddresses } from './held-addresses.ts'
import type { ContainerAddresses, LeaseRequest } from './leases.ts'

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
  replica: Replica,
  containers: readonly ContainerInspect[],
  assignments: HostAssignments,
): LeaseRequest => ({
  id: replica.id,
  networks: assignedNetworks(replica, assignments),
  holdsServiceAddress: replica.spec.networking?.addressing === 'direct' && replica.number === 1,
  held: Object.fromEntries(
    containers
      .toSorted((a, b) => Date.parse(a.Created) - Date.parse(b.Created))
      .flatMap((container) => Object.entries(addressesOf(container))),
  ),
})

/** Whether a container of the current version must be replaced because of its networks. */
export const hasStaleNetworks = (
  container: ContainerInspect,
  { spec }: Replica,
  leased: ContainerAddresses,
  networks: readonly DockerNetwork[],
): boolean => {
  const { Config, NetworkSettings, State } = container
  if (Config.Labels[LABEL.spec] !== spec.version) return false
  const held = addressesOf(container)
  return (spec.networking?.attachments ?? []).some(({ network: { name } }) => {
    const current = networks.find(({ Name }) => Name === name)
    const endpoint = NetworkSettings.Networks[name]
    // The agent died before it had connected the container. A user's disconnect is respected.
    if (!endpoint) return current !== undefined && State.Status === 'created'
    // Podman may give the name as the id.
    const isRecreated = current && ![current.Id, name, ''].includes(endpoint.NetworkID ?? '')
    const [has, needs] = [held[name], leased[name]]
    if (isRecreated || !has || !needs) return isRecreated === true
    const isIpv6Wrong = has.ipv6 && needs.ipv6 && has.ipv6 !== normalizeIp(needs.ipv6)
    return has.ipv4 !== needs.ipv4 || Boolean(isIpv6Wrong)
  })
}

/** `lease` is absent unless the replica is to run its service's current version. */
export const toReplicaEndpoint = (
  replica: Replica,
  { container, isReady = false }: Partial<ObservedReplica>,
  lease?: { request: LeaseRequest; addresses: ContainerAddresses },
): ContainerEndpoint | undefined => {
  const { id, project, service, spec, intent } = replica
  const isRunning = container?.State.Running === true
  // A running container keeps its addresses until it is replaced. One that waits for a new address
  // reports none, which asks for a larger slice.
  const held = Object.entries(isRunning || !lease ? addressesOf(container) : {}).filter(
    ([name]) => !lease?.request.networks[name] || lease.addresses[name],
  )
  const addresses = { ...lease?.addresses, ...Object.fromEntries(held) }
  if (Object.keys({ ...addresses, ...lease?.request.networks }).length === 0) return undefined
  const runningState = intent === 'drain' ? 'draining' : isReady ? 'ready' : 'running'
  const { Hostname } = spec.container
  return {
    id,
    service: `${project}/${service}`,
    names: [replicaName(replica), ...(Hostname ? [Hostname] : [])],
    state: isRunning && held.length > 0 ? runningState : 'reserved',
    addresses,
  }
}
