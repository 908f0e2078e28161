import { isNodeDnsName } from '../../cluster/catalog/node-names.ts'

/** Where a connection goes on to; `port` absent: to the port that was asked for. */
export type Backend = {
  /** The member name. */
  id: string
  ip: string
  port?: number
  /** To the forwarder of that node, which knows its own ports. */
  isRemoteProxy: boolean
  /** For how many replicas it gets connections; absent: one. */
  weight?: number
}

/** A name of the cluster, and where it leads from this node. */
export type Endpoint = {
  name: string
  /** The members that it leads to. */
  members: readonly string[]
  /** What the name stands for in the hosts file: the address of the service, or `own`. */
  ip: string
  /** `ip` is `own`: the forwarder takes the connections. */
  isProxied: boolean
  /** Each of the members has all of its ports at the address of its service. */
  isWhole: boolean
  /** An address of this node's own loopback, for this name alone. The forwarder has it whenever it runs. */
  virtualAddress: string
  backends: readonly Backend[]
  /** Ports for which the targets are others. */
  ports: ReadonlyMap<number, readonly Backend[]>
}

/** What the forwarder needs to know of a name. */
export type ProxyRoute = Pick<Endpoint, 'virtualAddress' | 'backends' | 'ports'> & {
  /** Of a Compose file: by what hosts ask each other for it, and where that leads on this one. */
  service?: { id: string; here: readonly Backend[] }
}

/** What this node knows of a member besides its service. */
export type MemberLocation = {
  /** Its address on a network that this node is on, too; there each port is itself. */
  near?: string
  /** The port at which the forwarder of that node answers. */
  forwarder?: number
  /** Programs on other nodes call it by the name of its node. */
  isNamed?: boolean
  /** TCP ports on which the service answers nobody now, since their child is ill. */
  out?: ReadonlySet<number>
  /** The epoch with which it claims to lead its role. */
  lead?: number
  /** Ports of the node itself, as its host has them; they are none of its service. */
  nodePorts: ReadonlySet<string>
}

/**
 * Where this node reaches each port of another one under its own number, by member name; only of those that
 * are known by the names of their nodes.
 */
export const nodeAddresses = (endpoints: ReadonlyMap<string, Endpoint>): Map<string, string> =>
  new Map(
    [...endpoints.values()].flatMap(({ name, members: [id], ip }) =>
      isNodeDnsName(name) && id !== undefined ? [[id, ip]] : [],
    ),
  )
