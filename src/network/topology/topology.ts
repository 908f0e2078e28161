// The Compose networks of the cluster as one host sees them. The scheduler derives this from the
// replicated state, and `plan-router.ts` turns it into the configuration of the host's router.

export type Addresses = { ipv4: string; ipv6?: string | undefined }

/** A container on cluster networks. Each host reports its own to the others. */
export type ContainerEndpoint = {
  /** The replica's id, or the name of a one-off container. */
  id: string
  /** `PROJECT/SERVICE`. */
  service: string
  /** Names of this container alone: its name, and its `hostname`. */
  names: readonly string[]
  /** A one-off container answers for its service only if it was run with `--use-aliases`. */
  oneOff?: { usesAliases: boolean }
  /**
   * `reserved`: it has its addresses, but does not run or is being removed. `draining`: it gets no
   * new connections.
   */
  state: 'reserved' | 'running' | 'ready' | 'draining'
  /** It passes the check of `x-serfnode.primary`. */
  isPrimary?: boolean
  /** Each host confirms `id` once its router has dropped the container. `isSlow`: some are late. */
  drain?: { id: string; isSlow?: boolean }
  /** By network name. A network is missing while the container waits for an address there. */
  addresses: Readonly<Record<string, Addresses>>
}

/** What other hosts need to open a tunnel to a host. */
export type TunnelIdentity = { publicKey: string; port: number }

export type TopologyNetwork = {
  name: string
  isInternal: boolean
  subnet: string
  subnet6?: string
  gateway: Addresses
  router: Addresses
  /** This host's own address in the subnet, for what it sends to other hosts. */
  transit?: Addresses
  dockerRange: string
  exportRange?: string
}

export type TopologyAttachment = {
  network: string
  /** The service's own address, which is virtual unless its addressing is `direct`. */
  address: Addresses
  aliases: readonly string[]
  isDefault: boolean
  /** `gw_priority`, which also decides between networks that know the same name. */
  gatewayPriority?: number | undefined
}

export type TopologyEndpoint = ContainerEndpoint & {
  /** `lost`: on a host that seems to be down, though only its node may be. */
  location: 'local' | 'remote' | 'lost'
  /** Its service has a primary, and the service's addresses do not lead to this container. */
  isSecondary?: boolean | undefined
  /** It is of another version than its service. */
  isOutdated?: boolean
  /** Which of its service's `stickySlots` it fills. */
  slot?: string
}

export type TopologyService = {
  project: string
  name: string
  addressing: 'direct' | 'virtual' | 'dnsrr'
  /** To cluster networks only. The primary one comes first. */
  attachments: readonly TopologyAttachment[]
  links: readonly { service: string; alias: string }[]
  externalLinks?: readonly { container: string; alias: string }[] | undefined
  /** The service has `dns:`, so its queries for other names go to its own servers. */
  hasOwnDns: boolean
  /** It is also on a network that exists on one host only, and is not internal. */
  hasOtherUplink?: boolean
  /** Its first TCP port. */
  firstPort?: number
  /** It may call the APIs of its host's node. */
  usesApi?: boolean
  /** See `admits`. */
  reachableFrom?: readonly string[] | undefined
  /** The proxies of ingress may reach it, on any of its networks. */
  hasRoute?: boolean
  /** With a sticky route: a name for each desired replica. */
  stickySlots?: readonly string[]
  /** Only its primary may serve, so a former backend loses the connections that came through its name. */
  hasPrimary?: boolean
  endpoints: readonly TopologyEndpoint[]
}

export type TopologyPeer = {
  /** The host's id. */
  id: string
  name: string
  /** The member name of its node. */
  member: string
  isUp: boolean
  /** Its engine does not answer, so its router keeps the routes that it had. */
  isDegraded?: boolean
  /** The IPv4 and IPv6 addresses that are routed to it. No other host has any of them. */
  addresses: readonly string[]
  tunnel?: TunnelIdentity
}

export type Topology = {
  networks: readonly TopologyNetwork[]
  services: readonly TopologyService[]
  /** The other hosts. */
  peers: readonly TopologyPeer[]
  /** Present if the ingress proxy must know which containers of this host call it. See hairpins.ts. */
  hairpin?: { hostAddresses: readonly string[]; trustedServices: readonly string[] }
}
