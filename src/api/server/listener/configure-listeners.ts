import type { RequiredRight } from '../rights.ts'
import type { ListenerConfig } from '../serve-http.ts'

/** On a published port, one client must not be able to take all connections. */
const PUBLISHED_LIMITS = { perSource: 64 }

type ListenerSettings = {
  api: {
    /** If absent, the API is served only on the control socket. */
    right?: Exclude<RequiredRight, 'run'>
    /** The loopback port. */
    port?: number
    publish?: { host: string; port: number; token: string }
    /** Accepted Host names besides IP addresses and localhost. */
    hosts: readonly string[]
  }
  controlSocket: string
  /** The address of the peer channel; port 0 disables it. */
  peerAddress: { host: string; port: number }
  secure: NonNullable<ListenerConfig['secure']>
}

/** Decides where the API listens, and which right each listener grants. */
export const configureListeners = ({
  api,
  controlSocket,
  peerAddress,
  secure,
}: ListenerSettings): ListenerConfig[] => {
  const { right, port, publish, hosts } = api
  const listeners: ListenerConfig[] = [
    { name: 'control socket', address: { path: controlSocket }, right: 'run' },
  ]
  if (right && port !== undefined) {
    listeners.push({
      name: 'loopback',
      address: { host: '127.0.0.1', port },
      setting: 'SERFNODE_API_PORT',
      right,
      hosts,
    })
  }
  if (right && publish) {
    listeners.push({
      name: 'published port',
      address: { host: publish.host, port: publish.port },
      setting: 'SERFNODE_API_PUBLISH',
      right,
      hosts,
      token: publish.token,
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
