import type { PortMap } from '../../drivers/docker/container-types.ts'
import type { LocalNetworkFacts } from './collect-facts.ts'
import type { Reachability, ReachabilityDecision } from './decide-reachability.ts'
import { findGossipBinding, findHostBindings } from './published-ports.ts'
import type { RelayPort } from './relay/relay-ports.ts'

/** How this node is reached, and what it advertises about that; it holds as long as its address. */
export type Advertisement = {
  reach: Reachability
  /** Where others reach serf; it listens at `bind_port` in the node. */
  serf_ip: string
  serf_port: number
  bind_port: number
  rpc_port: number
  /** Where others reach the peer channel; it listens at `peer_bind` in the node. */
  peer_port: number
  peer_bind: number
  /** Where others reach the forwarder; absent: it serves nobody else. */
  forwarder_port?: number
  /** Whose ports are advertised: the node's own, or those of its host. */
  ports_at: 'own' | 'host'
  /** What its relay publishes, and on which network. */
  relay?: { network: string; ports: RelayPort[] }
  /** Why it is not reached as it should be; the node keeps trying. */
  problem?: string
}

/** `serf_ip` is absent when the node has no network at all. */
export type AdvertiseResult = {
  own: Omit<Advertisement, 'serf_ip'> & { serf_ip?: string }
  warnings: string[]
  /** Frees the node's ports, for serf and the peer channel to listen there. */
  release(): void
}

/** What the node advertises after a decision; `published` is what its relay publishes by now. */
export const toAdvertisement = (
  { listen, rpc_port, release }: LocalNetworkFacts,
  { reach, at, relay, warnings, ...decided }: ReachabilityDecision,
  { serf_ip, published = {} }: { serf_ip?: string; published?: PortMap } = {},
): AdvertiseResult => {
  const peer_bind = listen.peer ?? 0
  const ip = serf_ip ?? decided.serf_ip
  const serf_port =
    decided.serf_port ?? findGossipBinding(published, listen.gossip)?.port ?? listen.gossip
  const peer_port =
    decided.peer_port ?? findHostBindings(published, `${peer_bind}/tcp`)[0]?.port ?? peer_bind
  const forwarder_port =
    decided.forwarder_port ?? findHostBindings(published, `${listen.forwarder}/tcp`)[0]?.port
  // A relay that replaces this one has to publish the same ports, because others know them.
  const fixed = { gossip: serf_port, peer: peer_port, forwarder: forwarder_port }
  const ports = (relay?.ports ?? []).map((port): RelayPort => {
    const host = port.use === 'service' ? undefined : fixed[port.use]
    return host === undefined ? port : { ...port, host, fixed: true }
  })
  return {
    own: {
      reach,
      ...(ip !== undefined && { serf_ip: ip }),
      serf_port,
      bind_port: listen.gossip,
      rpc_port,
      peer_port,
      peer_bind,
      ...(forwarder_port !== undefined && { forwarder_port }),
      ports_at: at,
      ...(relay && { relay: { network: relay.network, ports } }),
    },
    warnings,
    release,
  }
}
