import type { PortMap } from '../../drivers/docker/container-types.ts'
import type { LocalNetworkFacts } from './collect-facts.ts'
import type { Reachability, ReachabilityDecision } from './decide-reachability.ts'
import { findGossipBinding, findHostBindings } from './published-ports.ts'
import type { RelayPort } from './relay/relay-ports.ts'

/**
 * The addresses and ports that this node advertises. Saved on disk, so the field names are fixed.
 */
export type Advertisement = {
  reach: Reachability
  /** Where others reach Serf, which listens on `bind_port` inside the node. */
  serf_ip: string
  serf_port: number
  bind_port: number
  rpc_port: number
  /** Where others reach the peer channel, which listens on `peer_bind` inside the node. */
  peer_port: number
  peer_bind: number
  /** Where other nodes reach the proxy; absent if it serves only this node. */
  forwarder_port?: number
  /** Whether the advertised ports are those of the container or those published on its host. */
  ports_at: 'own' | 'host'
  /** The only address of the host on which the cluster's ports listen; absent for all. */
  bind_ip?: string
  /** Identifies the settings from which the host's addresses were chosen. */
  address_inputs?: string
  /** The ports that the node's relay publishes, and the relay's network. */
  relay?: { network: string; ports: RelayPort[] }
  /** Why the node is less reachable than it should be. It keeps retrying. */
  problem?: string
}

export type HostAdvertisement = Pick<Advertisement, 'serf_ip' | 'bind_ip' | 'address_inputs'>

/** `serf_ip` is absent when the node has no network at all. */
export type AdvertiseResult = {
  advertisement: Omit<Advertisement, 'serf_ip'> & { serf_ip?: string }
  warnings: string[]
  /** Frees the reserved ports, so that Serf and the peer channel can listen on them. */
  release(): void
}

/** Completes a decision with the probed host address and the ports that the relay got. */
export const toAdvertisement = (
  { listen, rpc_port, release }: LocalNetworkFacts,
  { reach, at, relay, warnings, ...decided }: ReachabilityDecision,
  { host, published = {} }: { host?: HostAdvertisement; published?: PortMap } = {},
): AdvertiseResult => {
  const peer_bind = listen.peer ?? 0
  const serf_port =
    decided.serf_port ?? findGossipBinding(published, listen.gossip)?.port ?? listen.gossip
  const peer_port =
    decided.peer_port ?? findHostBindings(published, `${peer_bind}/tcp`)[0]?.port ?? peer_bind
  const forwarder_port =
    decided.forwarder_port ?? findHostBindings(published, `${listen.proxy}/tcp`)[0]?.port
  // A replacement relay must publish the same ports, because other nodes already know them.
  const fixed = { gossip: serf_port, peer: peer_port, forwarder: forwarder_port }
  const ports = (relay?.ports ?? []).map((port): RelayPort => {
    const host = port.use === 'service' ? undefined : fixed[port.use]
    return host === undefined ? port : { ...port, host, fixed: true }
  })
  return {
    advertisement: {
      reach,
      ...(decided.serf_ip !== undefined && { serf_ip: decided.serf_ip }),
      ...host,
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
