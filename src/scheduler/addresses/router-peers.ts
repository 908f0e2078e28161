// Compares what the routers of two hosts know of each other. A router learns only from its own node, so
// one whose node has stopped keeps lacking a host that it did not have by then.
import type { RouterConfig } from '../../network/router/router-config.ts'
import type { TopologyPeer } from '../../network/topology/topology.ts'
import type { WatchedPeer } from '../../network/tunnel/lost-peers.ts'
import type { PingedPeer } from '../../network/tunnel/silent-peers.ts'
import { isDown } from '../liveness.ts'
import { listSilentPeers } from '../silent-hosts.ts'
import type { HostRecord } from '../state.ts'
import { type ClusterView, isWorking } from '../view.ts'
import { isSliceCurrent } from './ownership.ts'

/** One network is enough, but a host may lack the route to some. */
const MAX_TRANSITS = 3

/** The ids of the hosts whose key this host's router lacks, or to which it has no route yet. */
export const findUnroutedPeers = (view: ClusterView, applied: RouterConfig): string[] =>
  listPeers(view).flatMap(([id, host]) => {
    const routed = findRoutedTransits(view, host, applied)
    const needsRoute = sharedTransits(view, host).length > 0 || isJoining(host)
    return !routed || (needsRoute && routed.length === 0) ? id : []
  })

/**
 * Whether a host is about to publish its record, its key or its first addresses. `memberHosts` has the
 * ids of the hosts whose nodes are alive in gossip.
 */
export const awaitsJoiningPeer = (view: ClusterView, memberHosts: readonly string[]): boolean =>
  memberHosts.some((id) => !view.state.hosts.has(id)) ||
  listPeers(view).some(
    ([id, host]) => isWorking(view, id) && isJoining(host) && !host.network?.problems.length,
  )

/**
 * The addresses at which the router of a peer has to answer this one's ping. Undefined while either may
 * lack the other.
 */
export const findAnsweringTransits = (
  view: ClusterView,
  id: string,
  applied: RouterConfig | undefined,
): string[] | undefined => {
  const host = view.state.hosts.get(id)
  if (!host || sharedTransits(view, host).length === 0) return []
  if (!applied || host.engineFault || host.network?.unroutedPeers?.includes(view.self)) return
  const routed = findRoutedTransits(view, host, applied)
  return routed?.length ? routed.slice(0, MAX_TRANSITS) : undefined
}

/** The other hosts, as this host's router can ping them with the configuration that it has `applied`. */
export const toPingedPeers = (
  view: ClusterView,
  applied: RouterConfig | undefined,
): PingedPeer[] => {
  const { self, state, liveness } = view
  const peers = [...state.hosts].filter(([id]) => id !== self)
  const reported = new Set(
    peers.flatMap(([id]) => (liveness.get(id) === 'up' ? listSilentPeers(state, id) : [])),
  )
  return peers.map(([id, { member }]) => ({
    id,
    member,
    transits: findAnsweringTransits(view, id, applied) ?? [],
    isReported: reported.has(id),
  }))
}

/** The peers that share a network with this host. An answer on any of them keeps their connections. */
export const toWatchedPeers = (view: ClusterView, peers: readonly TopologyPeer[]): WatchedPeer[] =>
  peers.flatMap((peer) => {
    const host = view.state.hosts.get(peer.id)
    const transits = host ? sharedTransits(view, host) : []
    return transits.length > 0 ? { ...peer, transits } : []
  })

/**
 * For `status`: the hosts with containers whose node is away, and whose router lacks this host. `pings`
 * has the ids of those whose router has answered this one, and of those whose router has not.
 */
export const describeStaleRouters = (
  view: ClusterView,
  pings: { answered: readonly string[]; silent: readonly string[] },
): string[] =>
  listPeers(view).flatMap(([id, { name, network }]) => {
    const liveness = view.liveness.get(id)
    if (!isDown(liveness) || !network?.endpoints.length || pings.answered.includes(id)) return []
    const advice = `run on ${name}: docker start serfnode-host`
    if (!network.tunnel || network.unroutedPeers?.includes(view.self))
      return `the node of ${name} went away before its router had learned of this host, so containers here and there cannot reach each other; ${advice}`
    return liveness === 'unattended' && pings.silent.includes(id)
      ? `the router of ${name} answers other hosts but not this one, and learns of no new host, key or address while its node is stopped, so containers here and there cannot reach each other; ${advice}`
      : []
  })

const listPeers = ({ self, state, liveness }: ClusterView): [string, HostRecord][] =>
  [...state.hosts].filter(
    ([id, { network }]) => id !== self && network && liveness.get(id) !== 'left',
  )

const isJoining = (host: HostRecord): boolean =>
  !host.network?.tunnel || (!isSliceCurrent(host) && Object.keys(host.slices ?? {}).length === 0)

const sharedTransits = ({ self, state }: ClusterView, { slices = {} }: HostRecord): string[] => {
  const subnets = Object.values(state.hosts.get(self)?.slices ?? {}).map(({ subnet }) => subnet)
  return Object.values(slices).flatMap(({ subnet, transit }) =>
    subnets.includes(subnet) ? transit : [],
  )
}

/** Undefined if the router lacks the host's key. */
const findRoutedTransits = (view: ClusterView, host: HostRecord, { tunnel }: RouterConfig) => {
  const peer = tunnel?.peers.find(({ publicKey }) => publicKey === host.network?.tunnel?.publicKey)
  return peer && sharedTransits(view, host).filter((transit) => peer.addresses.includes(transit))
}
