import type { NodeInfo } from './node-info.ts'
import { detailsDigest, type RoleDetails } from './role-details.ts'
import type { NodeAdvertisement } from './tags.ts'

/** The properties of this node that are fixed when its agent starts. */
type LocalNodeIdentity = {
  /** The Serf member name. */
  id: string
  name: string
  role: string
  serf_ip: string
  serf_port: number
  rpc_port: number
  /** The advertised port of the peer channel. */
  peer_port: number
  /** The port that the peer channel listens on, or 0 if it is disabled. */
  peer_bind: number
  forwarder_port?: number
  timestamp: string
  /** The leader epoch that this node had claimed before the agent restarted. */
  lead?: number
  isDrained?: boolean
}

type ServiceAddressSettings = { service_ip?: string; service_port: number }

/** Holds what this node advertises. That includes its service only while the children are up. */
export const createLocalNodeState = (settings: ServiceAddressSettings, node: LocalNodeIdentity) => {
  let up = false
  let ports: NodeInfo['ports'] = {}
  let keyEpoch = 0
  let timestamp = node.timestamp
  let isProxied = false
  let details: RoleDetails | undefined
  let unhealthyPorts: readonly string[] = []
  let leaderEpoch = node.lead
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
  const toAdvertisement = (isServing: boolean): NodeAdvertisement => ({
    ...fixed,
    timestamp,
    ports,
    ...(node.peer_bind === 0 ? {} : { peer_port: `${node.peer_port}` }),
    ...(isServing && isProxied && node.forwarder_port !== undefined
      ? { forwarder_port: `${node.forwarder_port}` }
      : {}),
    ...(leaderEpoch === undefined ? {} : { lead: `${leaderEpoch}` }),
    ...(isFounded ? { founded: '1' } : {}),
    ...(isStopping && { stopping: '1' }),
    ...(tables && { tables }),
    ...encodeUnhealthyPorts(isServing ? unhealthyPorts : []),
    ...(keyEpoch === 0 ? {} : { epoch: `${keyEpoch}` }),
    ...(isServing ? { service_ip, ...encodeDetails(details) } : {}),
  })
  const advertisement = (): NodeAdvertisement => toAdvertisement(up && !isDrained)
  return {
    advertisement,
    /** Undefined until the children have been observed. */
    details: () => details,
    update: (change: {
      up?: boolean
      ports?: NodeInfo['ports']
      keyEpoch?: number
      timestamp?: string
      /** Whether some ports are reached through the proxy of this node. */
      isProxied?: boolean
      details?: RoleDetails
      /** The ports of unhealthy children, such as `80/tcp`. */
      out?: readonly string[]
      /** 0 withdraws the claim to lead. */
      leaderEpoch?: number
      isFounded?: boolean
      isStopping?: boolean
      tables?: NodeAdvertisement['tables']
      /** Hides the service even while the children are running. */
      isDrained?: boolean
    }): NodeAdvertisement => {
      up = change.up ?? up
      ports = change.ports ?? ports
      keyEpoch = change.keyEpoch ?? keyEpoch
      timestamp = change.timestamp ?? timestamp
      isProxied = change.isProxied ?? isProxied
      details = change.details ?? details
      tables = change.tables ?? tables
      unhealthyPorts = change.out ?? unhealthyPorts
      isFounded = change.isFounded ?? isFounded
      isStopping = change.isStopping ?? isStopping
      isDrained = change.isDrained ?? isDrained
      leaderEpoch = change.leaderEpoch === undefined ? leaderEpoch : change.leaderEpoch || undefined
      return advertisement()
    },
    /** The answer to the queries `where` and `ports`. Includes ports that do not fit into the tags. */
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

const encodeDetails = (details: RoleDetails | undefined): Pick<NodeAdvertisement, 'details'> => {
  const digest = details && detailsDigest(details)
  return digest ? { details: digest } : {}
}

const encodeUnhealthyPorts = (ports: readonly string[]): Pick<NodeAdvertisement, 'out'> => {
  const tcp = ports.filter((port) => port.endsWith('/tcp')).map((port) => port.slice(0, -4))
  return tcp.length === 0 ? {} : { out: tcp.join('|') }
}

export type LocalNodeState = ReturnType<typeof createLocalNodeState>
