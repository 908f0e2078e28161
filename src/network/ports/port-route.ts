/** Ports of the host that lead straight to replicas on it, in one IP family. */
export type PortRoute = {
  protocol: 'tcp' | 'udp' | 'sctp'
  /** The one address of the host at which they are published. Absent: all but the loopback. */
  address?: string
  ports: readonly { published: number; target: number }[]
  /** All of the same family. Only a route with `hairpins` may have none. */
  backends: readonly string[]
  /** The service has more than one replica that serves, on any host. */
  hasAlternative: boolean
  hairpins?: HairpinRoutes | undefined
}

/** Sends the calls of containers to the router of their network, at the port `via` of the first rule that matches. IPv4. */
export type HairpinRoutes = {
  networks: readonly NetworkRouter[]
  rules: readonly {
    /** Absent: all containers. */
    clients?: readonly string[]
    /** Absent: all addresses of the host. */
    called?: string
    ports: readonly { target: number; via: number }[]
  }[]
}

/** The container to which Docker has given these ports of the host: a forwarder, or a replica. */
export type PortHolder = {
  address: string
  ports: readonly { protocol: string; published: number; target: number }[]
}

export type NetworkRouter = { subnet: string; router: string }

export type PortTable = {
  routes: readonly PortRoute[]
  holders: readonly PortHolder[]
  /** Those of the replicas that may get outsiders from the router. See outsiders.ts. */
  networks: readonly NetworkRouter[]
}
