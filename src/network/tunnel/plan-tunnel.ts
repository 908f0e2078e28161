import { joinHostPort } from '../../lib/net.ts'
import { formatStep } from '../../lib/steps.ts'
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
  /** The name of the overloaded end of the way to this peer, if there is one. */
  findOverloaded(hostId: string): string | undefined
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
      ...peers.flatMap((peer) =>
        describeBlocked(peer, facts.links.get(peer.id)?.blocked, facts.findOverloaded(peer.id)),
      ),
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
  const { fallback, endpointResets = 0 } = links.get(id) ?? {}
  const endpoint = fallback ?? (address && joinHostPort(address, identity.port))
  return {
    publicKey: identity.publicKey,
    ...(endpoint && { endpoint }),
    addresses,
    revision: `${natRevision} ${endpointResets}`,
  }
}

const describeClone = ({ name }: KeyedPeer): string =>
  `${name} has the same WireGuard key, as after cloning a machine, so its services are unreachable; on one of the two, whose services lose their connections for a moment, run: docker rm -f ${ROUTER_NAME}`

const describeBlocked = (
  { name, address, identity: { port } }: KeyedPeer,
  blocked: LinkState['blocked'],
  overloaded: string | undefined,
): string[] => {
  if (!blocked) return []
  const slower = 'takes a slower way over TCP, which stops with either node'
  // Both nodes take part in a probe.
  const load = overloaded ? `${overloaded} is overloaded, which can cause this; otherwise ` : ''
  const advice = `${load}open ${port}/udp on ${name} (${address}) for this host`
  const look = formatStep({ text: `run on ${name}`, command: 'serfnode status', is_local: true })
  const texts = {
    udp: `UDP does not reach ${name}, so traffic ${slower}; ${advice}`,
    'udp-and-tcp': `neither UDP nor TCP reaches port ${port} of ${name}, so its services may be unreachable; ${advice}`,
    'udp-and-fallback': `UDP does not reach ${name}, and the fallback over TCP carries nothing, so its services are unreachable; ${advice}`,
    wireguard: `WireGuard's packets to or from ${name} are dropped, although other UDP reaches its port, so traffic ${slower}; let the firewalls of both hosts, and any between them, pass WireGuard on ${port}/udp (${address}) in both directions, from the Docker network serfnode`,
    unstable: `the tunnel to ${name} has failed again soon after its return to ${port}/udp, so for up to an hour traffic ${slower}; if this recurs, look for a firewall that drops WireGuard or its handshakes`,
    silent: `the tunnel to ${name} carries nothing over UDP or TCP, although its node answers, so its services are unreachable; ${look}`,
    'silent-without-tcp': `the tunnel to ${name} carries nothing although UDP reaches its port, and its fallback cannot connect to ${port}/tcp (${address}), so its services are unreachable; ${look}`,
    unknown: `traffic to ${name} ${slower}; for the cause, ${look}`,
  }
  return [texts[blocked]]
}
