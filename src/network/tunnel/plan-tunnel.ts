import { joinHostPort } from '../../lib/net.ts'
import type { TunnelConfig, TunnelPeer } from '../router/router-config.ts'
import { ROUTER_NAME } from '../router/router-container.ts'
import type { TopologyPeer, TunnelIdentity } from '../topology/topology.ts'
import type { KnownPeers } from './known-peers.ts'
import type { LinkState } from './peer-link.ts'
import { tunnelMtu } from './wireguard-config.ts'

export type TunnelFacts = {
  peers: readonly TopologyPeer[]
  known: KnownPeers
  /** By host id. */
  links: ReadonlyMap<string, LinkState>
  /** This host's key. Absent until the router has one. */
  publicKey: string | undefined
  /** Changes whenever this host's NAT entries may have been lost. */
  natRevision: string
}

/** `config` is absent on a host without peers. Each problem names its next step. */
export type TunnelPlan = { config?: TunnelConfig; problems: string[] }

type KeyedPeer = TopologyPeer & KnownPeers[string] & { identity: TunnelIdentity }

export const planTunnel = (facts: TunnelFacts): TunnelPlan => {
  if (facts.peers.length === 0) return { problems: [] }
  const keyed = facts.peers
    .flatMap((peer): KeyedPeer[] => {
      const { identity, ...known } = facts.known[peer.id] ?? {}
      return identity ? [{ ...peer, ...known, identity }] : []
    })
    .sort((a, b) => a.id.localeCompare(b.id))
  const clones = keyed.filter(({ identity }) => identity.publicKey === facts.publicKey)
  const peers = keyed.filter((peer) => !clones.includes(peer) && ownsKey(peer, keyed))
  const pathMtus = peers.flatMap(({ pathMtu }) => pathMtu ?? [])
  return {
    config: {
      peers: peers.map((peer) => toTunnelPeer(peer, facts)),
      ...(pathMtus.length > 0 && { mtu: tunnelMtu(Math.min(...pathMtus)) }),
    },
    problems: [
      ...clones.filter(({ isUp }) => isUp).map(describeClone),
      ...peers.flatMap((peer) => describeBlocked(peer, facts.links.get(peer.id)?.blocked)),
    ],
  }
}

/** WireGuard has one entry for each key. Of hosts that share one, the first that is up gets it. */
const ownsKey = (peer: KeyedPeer, all: readonly KeyedPeer[]): boolean => {
  const sharing = all.filter(({ identity }) => identity.publicKey === peer.identity.publicKey)
  return peer === (sharing.find(({ isUp }) => isUp) ?? sharing[0])
}

const toTunnelPeer = (
  { id, identity, address, addresses }: KeyedPeer,
  { links, natRevision }: TunnelFacts,
): TunnelPeer => {
  const { fallback, endedFallbacks = 0 } = links.get(id) ?? {}
  const endpoint = fallback ?? (address && joinHostPort(address, identity.port))
  return {
    publicKey: identity.publicKey,
    ...(endpoint && { endpoint }),
    addresses,
    revision: `${natRevision} ${endedFallbacks}`,
  }
}

const describeClone = ({ name }: KeyedPeer): string =>
  `${name} has the same WireGuard key, as after cloning a machine, so its services are unreachable; on one of the two, run: docker rm -f ${ROUTER_NAME}`

const describeBlocked = (
  { name, address, identity: { port } }: KeyedPeer,
  blocked: LinkState['blocked'],
): string[] => {
  if (!blocked) return []
  const effect =
    blocked === 'udp'
      ? `UDP does not reach ${name}, so traffic takes a slower way over TCP, which stops with either node`
      : `neither UDP nor TCP reaches port ${port} of ${name}, so its services may be unreachable`
  return [`${effect}; open ${port}/udp on ${name} (${address}) for this host`]
}
