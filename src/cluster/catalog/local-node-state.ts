import type { NodeInfo } from './node-info.ts'
import type { NodeAdvertisement } from './tags.ts'

/** What of a node stays the same as long as its agent runs. */
export type LocalNodeIdentity = {
  /** The member name, and the human one. */
  id: string
  name: string
  role: string
  serf_ip: string
  serf_port: number
  rpc_port: number
  /** The port of the peer channel for others, and in the node; the latter is 0 when there is none. */
  peer_port: number
  peer_bind: number
  forwarder_port?: number
  timestamp: string
  /** The epoch with which it claimed to lead its role before the agent was restarted. */
  lead?: number
  /** It is taken out of use. */
  isDrained?: boolean
}

type Service = { service_ip?: string; service_port: number }

/** What this node tells others about itself; its service is among it only while the children are up. */
export const createLocalNodeState = (settings: Service, node: LocalNodeIdentity) => {
  let up = false
  let ports: NodeInfo['ports'] = {}
  let epoch = 0
  let timestamp = node.timestamp
  let isForwarded = false
  let out: readonly string[] = []
  let lead = node.lead
  let isFounded = false
  let isStopping = false
  let tables: NodeAdvertisement['tables']
  let isDrained = node.isDrained ?? false
  const fixed = {
    name: node.name,
    role: node.role,
    serf_ip: node.serf_ip,
    serf_port: String(node.serf_port),
    service_port: String(settings.service_port),
  }
  const service_ip = settings.service_ip ?? node.serf_ip
  const factsWhen = (up: boolean): NodeAdvertisement => ({
    ...fixed,
    timestamp,
    ports,
    ...(node.peer_bind === 0 ? {} : { peer_port: `${node.peer_port}` }),
    ...(up && isForwarded && node.forwarder_port !== undefined
      ? { forwarder_port: `${node.forwarder_port}` }
      : {}),
    ...(lead === undefined ? {} : { lead: `${lead}` }),
    ...(isFounded ? { founded: '1' } : {}),
    ...(isStopping && { stopping: '1' }),
    ...(tables && { tables }),
    ...outOf(up ? out : []),
    ...(epoch === 0 ? {} : { epoch: `${epoch}` }),
    ...(up ? { service_ip } : {}),
  })
  const facts = (): NodeAdvertisement => factsWhen(up && !isDrained)
  return {
    facts,
    update: (change: {
      up?: boolean
      ports?: NodeInfo['ports']
      epoch?: number
      timestamp?: string
      /** Some ports are reached by the forwarder of this node. */
      isForwarded?: boolean
      /** Ports whose child is ill, `80/tcp`. */
      out?: readonly string[]
      /** The epoch of the claim to lead; 0: there is none. */
      lead?: number
      isFounded?: boolean
      isStopping?: boolean
      tables?: NodeAdvertisement['tables']
      /** The service is hidden, even while the children run. */
      isDrained?: boolean
    }): NodeAdvertisement => {
      up = change.up ?? up
      ports = change.ports ?? ports
      epoch = change.epoch ?? epoch
      timestamp = change.timestamp ?? timestamp
      isForwarded = change.isForwarded ?? isForwarded
      tables = change.tables ?? tables
      out = change.out ?? out
      isFounded = change.isFounded ?? isFounded
      isStopping = change.isStopping ?? isStopping
      isDrained = change.isDrained ?? isDrained
      lead = change.lead === undefined ? lead : change.lead || undefined
      return facts()
    },
    /** For the queries `where` and `ports`: with all ports, also those that do not fit into the tags. */
    answer: () => ({
      ...fixed,
      timestamp,
      id: node.id,
      service_ip,
      ports,
      rpc_port: node.rpc_port,
    }),
  }
}

const outOf = (ports: readonly string[]): Pick<NodeAdvertisement, 'out'> => {
  const tcp = ports.filter((port) => port.endsWith('/tcp')).map((port) => port.slice(0, -4))
  return tcp.length === 0 ? {} : { out: tcp.join('|') }
}

export type LocalNodeState = ReturnType<typeof createLocalNodeState>
