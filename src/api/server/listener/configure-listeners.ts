import type { RequiredRight } from '../rights.ts'
import type { ListenerConfig } from '../serve-http.ts'

/** Limits for a published port, where one caller must not take all connections. */
const PUBLISHED_LIMITS = { perSource: 64 }

export type ListenerSettings = {
  api: {
    /** What callers may do; absent: the API is served at the control socket only. */
    right?: Exclude<RequiredRight, 'run'>
    /** On loopback. */
    port?: number
    publish?: { host: string; port: number; token: string }
    /** Names by which it is called besides addresses and localhost. */
    hosts: readonly string[]
  }
  controlSocket: string
  /** Where the peer channel listens; port 0 when it does not. */
  peerPlace: { host: string; port: number }
  secure: NonNullable<ListenerConfig['secure']>
}

/** Where the API is served, and what callers may do there. */
export const configureListeners = (given: ListenerSettings): ListenerConfig[] => [
  ...ownPlaces(given),
  ...peerPlaces(given),
]

const ownPlaces = ({
  api: { right, port, publish, hosts },
  controlSocket,
}: ListenerSettings): ListenerConfig[] => [
  { name: 'control socket', place: { path: controlSocket }, right: 'run' },
  ...(right && port !== undefined
    ? [
        {
          name: 'loopback',
          place: { host: '127.0.0.1', port },
          setting: 'SERFNODE_API_PORT',
          right,
          hosts,
        },
      ]
    : []),
  ...(right && publish
    ? [
        {
          name: 'published port',
          place: { host: publish.host, port: publish.port },
          setting: 'SERFNODE_API_PUBLISH',
          right,
          hosts,
          token: publish.token,
          limits: PUBLISHED_LIMITS,
        },
      ]
    : []),
]

/** For other nodes of the cluster, which prove themselves by its secret. */
const peerPlaces = ({ api, secure, peerPlace }: ListenerSettings): ListenerConfig[] =>
  peerPlace.port === 0
    ? []
    : [
        {
          name: 'peer channel',
          what: 'peer channel',
          place: peerPlace,
          secure,
          setting: 'SERFNODE_PEER_PORT',
          right: api.right ? 'peer' : 'gossip',
        },
      ]
