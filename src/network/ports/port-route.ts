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
  networks: readonly { subnet: string; router: string }[]
  rules: readonly {
    /** Absent: all containers. */
    clients?: readonly string[]
    /** Absent: all addresses of the host. */
    called?: string
    ports: readonly { target: number; via: number }[]
  }[]
}
