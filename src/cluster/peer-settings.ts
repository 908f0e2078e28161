/** An entry of PEER: an address or host name, or a join token. */
export type ConfiguredPeer =
  | { type: 'address'; host: string; port: number }
  | { type: 'token'; token: string }

/** The settings that tell a node where to find its cluster. */
export type PeerSettings = { peers: readonly ConfiguredPeer[]; token?: string }

/** The peers that are given by host and port rather than as tokens. */
export const addressPeers = ({ peers }: Pick<PeerSettings, 'peers'>) =>
  peers.flatMap((peer) => (peer.type === 'address' ? [peer] : []))

/** All configured tokens. The secret is taken from the first. */
export const configuredTokens = ({ token, peers }: PeerSettings): string[] => [
  ...(token === undefined ? [] : [token]),
  ...peers.flatMap((peer) => (peer.type === 'token' ? [peer.token] : [])),
]

/**
 * Whether a peer is configured that is certainly another node. Docker Swarm's `tasks.NAME` resolves
 * to all tasks of a service, which may be only this node.
 */
export const hasExplicitPeer = (settings: Pick<PeerSettings, 'peers'>): boolean =>
  addressPeers(settings).some(({ host }) => !host.startsWith('tasks.'))
