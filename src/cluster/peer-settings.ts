/** Where the user has the cluster looked for: an address, a name to resolve, or a token. */
export type ConfiguredPeer =
  | { type: 'address'; host: string; port: number }
  | { type: 'token'; token: string }

/** The settings by which a cluster is found. */
export type PeerSettings = { peers: readonly ConfiguredPeer[]; token?: string }

/** The peers that the user named by host and port; the others are tokens. */
export const addressPeers = ({ peers }: Pick<PeerSettings, 'peers'>) =>
  peers.flatMap((peer) => (peer.type === 'address' ? [peer] : []))

/** The tokens that the user gave; the first one counts. */
export const configuredTokens = ({ token, peers }: PeerSettings): string[] => [
  ...(token === undefined ? [] : [token]),
  ...peers.flatMap((peer) => (peer.type === 'token' ? [peer.token] : [])),
]

/**
 * Whether the user named a node that is certainly not this one. `tasks.NAME` of Docker Swarm are all
 * tasks of a service, and may be this node alone.
 */
export const hasExplicitPeer = (settings: Pick<PeerSettings, 'peers'>): boolean =>
  addressPeers(settings).some(({ host }) => !host.startsWith('tasks.'))
