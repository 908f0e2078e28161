import { isNodeDnsName } from '../../cluster/catalog/node-names.ts'

/** A name of the cluster, such as `db` or `all.web`, and how this node reaches it. */
export type Endpoint = {
  name: string
  /** Ids of the members behind the name. */
  members: readonly string[]
  /** The address that the name resolves to: a member's own, or `virtualAddress`. */
  ip: string
  /** Whether `ip` is `virtualAddress`, so that connections go through the proxy. */
  isProxied: boolean
  /** Whether the direct address of every member is its `service_ip`. */
  isAtServiceIp: boolean
  /** A loopback address reserved for this name. A running proxy serves it even if it is unused. */
  virtualAddress: string
  backends: readonly Backend[]
  /** Ports whose backends differ from `backends`. */
  ports: ReadonlyMap<number, readonly Backend[]>
}

/** Where the proxy sends a connection. */
export type Backend = {
  /** The member id. */
  id: string
  ip: string
  /** Defaults to the port that the client connected to. */
  port?: number
  /** The backend is the proxy of another node, which passes the connection on locally. */
  isRemoteProxy: boolean
  /** The number of replicas behind it; 1 by default. */
  weight?: number
}

/** The part of an endpoint that the proxy needs. */
export type ProxyRoute = Pick<Endpoint, 'virtualAddress' | 'backends' | 'ports'> & {
  /**
   * For a Compose service: the id by which other hosts request it, and its backends on this host.
   * Without those, the route is not offered to other hosts. `isRemote`: this node is no host.
   */
  service?: { id: string; localBackends?: readonly Backend[]; isRemote?: boolean }
}

/** The name that balances connections over all members of a role. */
export const allMembersName = (role: string): string => `all.${role}`

/** The name of a role's leader. Without a claim it has no endpoint, and means the oldest member. */
export const leaderName = (role: string): string => `leader.${role}`

/**
 * By member id, the address at which every port of a node has its own number. Only nodes that have
 * an endpoint under their node name are included.
 */
export const nodeAddresses = (endpoints: ReadonlyMap<string, Endpoint>): Map<string, string> =>
  new Map(
    [...endpoints.values()].flatMap(({ name, members: [id], ip }) =>
      isNodeDnsName(name) && id !== undefined ? [[id, ip]] : [],
    ),
  )
