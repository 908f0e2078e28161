// The desired state of a host's router: a container on each Compose network, which balances
// virtual addresses, answers DNS queries and carries packets to other hosts.
import type { Addresses } from '../topology/topology.ts'

/**
 * Virtual addresses that only the host's node and the port forwarders use. They route this range to
 * the router's uplink, and so reach any replica without being on its network. The range is
 * reserved, so no real network has it.
 */
export const LINK_RANGE = '240.77.0.0/16'

export type RouterNetwork = {
  name: string
  /** Absent if this host lacks the Docker network. Its addresses on other hosts are still routed. */
  dockerId?: string
  subnet: string
  subnet6?: string
  /** The router's own address, which is the same on each host. */
  address: Addresses
  /** The source of packets to other hosts whose sender has no address that is valid there. */
  transit?: Addresses
  /** The addresses and ranges, of both families, that exist once on each host. */
  hostLocal: readonly string[]
}

/** An address whose connections, for any port and protocol, are spread over backends. */
export type VirtualAddress = {
  /** In the subnet of a network, from where alone it is reachable, or in `LINK_RANGE`. */
  address: string
  /**
   * Addresses of the same family, on any network and host or on the uplink. With none, a
   * connection is refused.
   */
  backends: readonly string[]
  /**
   * A backend that leaves the list loses the TCP connections that came through this address: both ends
   * get a reset. Without this they go on, as a drain needs.
   */
  resetsRemovedBackends?: boolean
}

export type DnsRecord = { name: string; addresses: readonly string[] }

export type DnsOverride = { clients: readonly string[]; records: readonly DnsRecord[] }

/** What DNS answers to some clients. Clients without a view get no answer. */
export type DnsView = {
  /** Addresses or ranges. The most specific match decides. */
  clients: readonly string[]
  /** Names are in lower case, and may hold any character. */
  records: readonly DnsRecord[]
  /** Records that only some of the clients have. Each replaces the view's record of its name. */
  overrides?: readonly DnsOverride[]
  /** An SRV record at each of `names`, and the address of its target. */
  locations?: readonly { names: readonly string[]; port: number; target: string; address: string }[]
  /** For reverse lookups. */
  pointers: readonly { address: string; name: string }[]
  /**
   * What happens to a query for any other name.
   * - `forward`: it goes to the host's resolvers, unless it is below `.serf`.
   * - `refuse`: the client then asks its next server.
   * - `nxdomain`: the name does not exist.
   */
  otherNames: 'forward' | 'refuse' | 'nxdomain'
}

export type TunnelPeer = {
  publicKey: string
  /** `ip:port`. Absent while it is unknown. */
  endpoint?: string
  /** The addresses that are routed to this peer, and from which it may send. */
  addresses: readonly string[]
  /** A change makes WireGuard return to `endpoint` from the source that it last saw. */
  revision?: string
}

export type TunnelConfig = {
  peers: readonly TunnelPeer[]
  /** The largest packet that reaches every peer in one piece. Absent while it is unknown. */
  mtu?: number
}

/** Connections from a network's gateway to the router's port `via` go to `backend`, and get the kind's `source`. IPv4. */
export type RouterHairpins = {
  backend: string
  networks: readonly { gateway: string; router: string }[]
  kinds: readonly { source: string; ports: readonly { via: number; target: number }[] }[]
}

export type RouterConfig = {
  networks: readonly RouterNetwork[]
  virtualAddresses: readonly VirtualAddress[]
  views: readonly DnsView[]
  hairpins?: RouterHairpins
  /**
   * Addresses on hosts whose routes may be outdated. Connections to them come from `transit`, because
   * such a host would send its replies to where the client's address used to be.
   */
  masqueraded?: readonly string[]
  /** The local containers to which a tagged outsider comes from a stand-in. See ../ports/outsiders.ts. */
  outsiderBackends?: readonly string[]
  /** The ids of the drains that are confirmed once this is in effect. The router does not get them. */
  drains?: readonly string[]
  /** Absent on a host without peers. */
  tunnel?: TunnelConfig
}

export type RouterStatus = {
  /** The configuration that is in effect. Absent while the router does not run. */
  applied?: RouterConfig
  /** Its WireGuard key. The private key never leaves the container. */
  publicKey?: string
  /** Why the latest configuration is not in effect. */
  problem?: string
}
