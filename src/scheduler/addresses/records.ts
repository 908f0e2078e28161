// What the records of services and hosts say about networks.
import type { ContainerEndpoint, TunnelIdentity } from '../../network/topology/topology.ts'
import type {
  InterfaceAddresses,
  NetworkDefinition,
  NetworkLayout,
} from '../../spec/service/networking.ts'

/** What all services on a cluster network agree on. */
export type NetworkPlan = {
  /** As the project that defines the network wrote it. */
  definition: NetworkDefinition
  layout: NetworkLayout
  /** Rises with each change of the definition or the layout. Absent before the first. */
  revision?: number | undefined
}

/** A service's place on a cluster network. The network exists for as long as a service has one. */
export type NetworkMembership = NetworkPlan & {
  address: InterfaceAddresses
  /** Unix ms. Of two services with one address, the one that got it first keeps it. */
  assignedAt: number
}

export type HostNetworkFacts = {
  /** The host's routes and addresses, except those of Docker's bridges. Absent until they are read. */
  routes?: readonly string[]
  /** The subnets of the Docker networks that are not cluster networks. */
  dockerNetworks?: readonly { name: string; subnet: string }[]
  endpoints: readonly ContainerEndpoint[]
  tunnel?: TunnelIdentity
  /** The ids of the hosts whose router answers this one, while their node does not. */
  unattendedPeers?: readonly string[]
  /** The ids of the hosts that gossip suspects, and whose router has not answered this one since. */
  silentPeers?: readonly string[]
  /** The ids of the hosts whose key or route this host's router does not have yet. */
  unroutedPeers?: readonly string[]
  /** The ids of the drains, on any host, whose containers this host's router has dropped. */
  confirmedDrains?: readonly string[]
  /** Its router cannot be started or configured, so no drain waits for it. */
  lacksRouter?: boolean
  /** For `status`: what does not work on this host, each with the next step. */
  problems: readonly string[]
}

/** The addresses of one network that a host owns. */
export type Slice = {
  /** The slice is void once the network has another subnet. */
  subnet: string
  /** Unix ms. Of two hosts with one address, the one with the older slice keeps it. */
  createdAt: number
  /** The host's own address. */
  transit: string
  /** For its containers. */
  addresses: readonly string[]
}
