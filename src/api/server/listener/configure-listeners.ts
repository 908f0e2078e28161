import { REPLICA_API_ADDRESS } from '../../../spec/settings/api-ports.ts'
import type { ApiSettings } from '../../../spec/types.ts'
import type { ListenerConfig } from '../serve-http.ts'

/** On a published port, one client must not be able to take all connections. */
const PUBLISHED_LIMITS = { perSource: 64 }
/** Prometheus holds a connection for each service. */
const CONSUL_LIMITS = { connections: 2_048, perSource: 2_048 }
const PUBLISHED_CONSUL_LIMITS = { ...CONSUL_LIMITS, perSource: 1_024 }

/** For the replicas that have opted in. `when` resolves with the first of them. */
export type ReplicaAccess = Required<Pick<ListenerConfig, 'when' | 'findCaller'>>

type ListenerSettings = {
  api: ApiSettings
  /** Only on a host. */
  replicas?: ReplicaAccess | undefined
  controlSocket: string
  /** The address of the peer channel; port 0 disables it. */
  peerAddress: { host: string; port: number }
  secure: NonNullable<ListenerConfig['secure']>
}

/** The listeners of our API or of Consul's: for children, for replicas, and for outside clients. */
const clientListeners = (
  { port, publish }: Pick<ApiSettings, 'port' | 'publish'>,
  { api: { right, hosts }, replicas }: ListenerSettings,
  isConsul: boolean,
): ListenerConfig[] => {
  if (!right) return []
  const [suffix, variable] = isConsul ? [' for Consul', 'SERFNODE_CONSUL'] : ['', 'SERFNODE_API']
  const common = {
    right,
    ...(isConsul && { isConsul, feature: 'Consul API', limits: CONSUL_LIMITS }),
  }
  const listeners: ListenerConfig[] = []
  if (port !== undefined) {
    const local = { ...common, setting: `${variable}_PORT` }
    listeners.push({
      ...local,
      name: `loopback${suffix}`,
      address: { host: '127.0.0.1', port },
      hosts,
    })
    const address = { host: REPLICA_API_ADDRESS, port }
    if (replicas)
      listeners.push({ ...local, ...replicas, name: `port of replicas${suffix}`, address })
  }
  if (publish) {
    listeners.push({
      ...common,
      name: `published port${suffix}`,
      address: { host: publish.host, port: publish.port },
      setting: `${variable}_PUBLISH`,
      hosts,
      token: publish.token,
      limits: isConsul ? PUBLISHED_CONSUL_LIMITS : PUBLISHED_LIMITS,
    })
  }
  return listeners
}

/** Decides where the API listens, and which right each listener grants. */
export const configureListeners = (settings: ListenerSettings): ListenerConfig[] => {
  const { api, controlSocket, peerAddress, secure } = settings
  const { right, consul, metrics } = api
  const listeners: ListenerConfig[] = [
    { name: 'control socket', address: { path: controlSocket }, right: 'run' },
    ...clientListeners(api, settings, false),
    ...(consul ? clientListeners(consul, settings, true) : []),
  ]
  if (metrics) {
    listeners.push({
      name: 'metrics port',
      feature: 'metrics port',
      address: metrics,
      setting: 'SERFNODE_METRICS_PUBLISH',
      right: 'metrics',
      limits: PUBLISHED_LIMITS,
    })
  }
  // For other nodes, which authenticate with the cluster secret.
  if (peerAddress.port !== 0) {
    listeners.push({
      name: 'peer channel',
      feature: 'peer channel',
      address: peerAddress,
      secure,
      setting: 'SERFNODE_PEER_PORT',
      right: right ? 'peer' : 'gossip',
    })
  }
  return listeners
}
