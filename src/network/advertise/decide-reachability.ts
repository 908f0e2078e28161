/*
 * Decides which address and ports a node advertises: those of its container, which work only on this
 * engine or on a multi-host network, or those of its host, for which a relay container publishes the
 * missing ports. There is no I/O here: `make-reachable.ts` carries the decision out.
 */

import type { PortMap } from '../../drivers/docker/container-types.ts'
import type { ChildPort } from '../../spec/types.ts'
import { chooseSharedNetwork, type Neighbor, type SharedNetwork } from './neighbors.ts'
import { type AttachedNetwork, isOutside } from './networks.ts'
import { findGossipBinding, findHostBindings } from './published-ports.ts'
import { findUnpublishedPorts, type RelayPort } from './relay/relay-ports.ts'

/** From where a node is reachable: only its own engine, or every host of the cluster. */
export type Reachability = 'engine' | 'hosts'

export type ReachabilityFacts = {
  /** The user's settings, which take precedence. */
  configured: { reach?: Reachability; serf_ip?: string; serf_port?: number }
  /**
   * The ports inside the node. `peer` is absent without a channel, `proxy` with nothing to serve.
   */
  listen: { gossip: number; peer?: number; proxy?: number }
  /** The node's container; absent without a Docker socket. */
  container?: { networks: readonly AttachedNetwork[]; published: PortMap }
  /** The container's address on the interface of the default route. */
  address?: string
  /** IP addresses at which other members are or may be. */
  seeds: readonly string[]
  /** Whether `configured.serf_ip` is not an address of this container. */
  hasForeignSerfIp: boolean
  /** The cluster's nodes on this engine that affect the decision. */
  neighbors: readonly Neighbor[]
  /** `ports` of the children. */
  ports: readonly ChildPort[]
}

export type ReachabilityDecision = {
  reach: Reachability
  /** The reason, for the log. */
  why: string
  /** Whether to advertise the container's `own` address and ports, or those of its `host`. */
  at: 'own' | 'host'
  /** Absent if the host's address must still be probed, or if there is no address. */
  serf_ip?: string
  /** Each port is absent if the relay will choose it. */
  serf_port?: number
  peer_port?: number
  forwarder_port?: number
  /** The ports that a relay must publish, and the node's network that it must join. */
  relay?: { network: string; ports: RelayPort[] }
  warnings: string[]
}

/** Drivers whose networks reach other hosts without published ports. */
export const MULTI_HOST_DRIVERS: ReadonlySet<string> = new Set([
  'host',
  'overlay',
  'macvlan',
  'ipvlan',
])

const NO_SOCKET_WARNING =
  'without a Docker socket, this node cannot determine the address of its host; for other hosts to reach it, set SERF_IP and publish its ports'

export const decideReachability = (facts: ReachabilityFacts): ReachabilityDecision => {
  const { configured, container, neighbors, address } = facts
  const multiHost = container?.networks.find(({ driver }) => MULTI_HOST_DRIVERS.has(driver))
  if (multiHost) {
    const why = `the network ${multiHost.name} (${multiHost.driver}) reaches other hosts`
    return advertiseContainer(
      facts,
      { reach: configured.reach ?? 'hosts', why },
      multiHost.ip || facts.address,
    )
  }
  const { ip, isolated } = chooseSharedNetwork(container?.networks ?? [], neighbors, address)
  if (configured.reach === 'engine') {
    const decision = advertiseContainer(facts, { reach: 'engine', why: 'set by the user' }, ip)
    const hint = `${CONNECT_HINT}, or leave out SERFNODE_REACH=engine`
    return isolated
      ? { ...decision, warnings: [`${describeIsolation(isolated)}: ${hint}`] }
      : decision
  }
  const why = findMultiHostReason(facts, isolated)
  if (why === undefined) {
    return advertiseContainer(facts, { reach: 'engine', why: 'no other host is involved' }, ip)
  }
  if (container)
    return advertiseHost({ ...facts, ...(ip !== undefined && { address: ip }) }, why, container)
  const warnings = configured.serf_ip === undefined ? [NO_SOCKET_WARNING] : []
  return {
    ...advertiseContainer(facts, { reach: 'engine', why: 'there is no Docker socket' }),
    warnings,
  }
}

const LOOPBACK = { ip: '127.0.0.0', prefix: 8 }

const CONNECT_HINT = 'connect both nodes to one network with: docker network connect'

const describeIsolation = ({ name }: Neighbor): string =>
  `${name} is on another Docker network and cannot reach this node`

/** Why the node must be reachable from other hosts; undefined if there is no reason. */
const findMultiHostReason = (
  facts: ReachabilityFacts,
  isolated: SharedNetwork['isolated'],
): string | undefined => {
  const { configured, listen, container, seeds, neighbors } = facts
  if (configured.reach === 'hosts') return 'set by the user'
  const published = container?.published ?? {}
  const [gossip] = ['tcp', 'udp'].flatMap((protocol) =>
    findHostBindings(published, `${listen.gossip}/${protocol}`),
  )
  if (gossip) return `gossip is published at port ${gossip.port}`
  if (facts.hasForeignSerfIp)
    return `SERF_IP ${configured.serf_ip} is not an address of this container`
  const outside = seeds.find(isOutside([LOOPBACK, ...(container?.networks ?? [])]))
  if (container && outside !== undefined) return `${outside} is outside of this node's networks`
  if (neighbors.some(({ reach }) => reach === 'hosts')) {
    return 'another node on this engine is reachable from other hosts'
  }
  return isolated && `${isolated.name} is on another Docker network`
}

const advertiseContainer = (
  { configured, listen, address }: ReachabilityFacts,
  outcome: Pick<ReachabilityDecision, 'reach' | 'why'>,
  ip = address,
): ReachabilityDecision => ({
  ...outcome,
  at: 'own',
  ...optionalSerfIp(configured.serf_ip ?? ip),
  serf_port: configured.serf_port ?? listen.gossip,
  ...(listen.peer !== undefined && { peer_port: listen.peer }),
  warnings: [],
})

const advertiseHost = (
  facts: ReachabilityFacts,
  why: string,
  { networks, published }: NonNullable<ReachabilityFacts['container']>,
): ReachabilityDecision => {
  const { configured, listen } = facts
  const gossip = findGossipBinding(published, listen.gossip)
  const peer =
    listen.peer === undefined ? undefined : findHostBindings(published, `${listen.peer}/tcp`)[0]
  const proxy =
    listen.proxy === undefined ? undefined : findHostBindings(published, `${listen.proxy}/tcp`)[0]
  const missing = findUnpublishedPorts(facts, { gossip, peer, proxy, published })
  const network = networks.find(
    ({ driver, internal, ip }) => driver === 'bridge' && !internal && ip !== '',
  )
  const warnings = warnOfPartialGossipPort(published, listen.gossip, gossip !== undefined)
  if (missing.length > 0 && !network) {
    const warning = `${missing.map(formatPort).join(', ')} cannot be published for other hosts, because this node is not on a Docker bridge network that leads out of this host: connect it to one with: docker network connect (needed because ${why})`
    // Advertising a gossip port that nobody reaches would make others mark this node as failed.
    if (!gossip)
      return {
        ...advertiseContainer(facts, { reach: 'engine', why }),
        warnings: [...warnings, warning],
      }
    warnings.push(warning)
  }
  const serf_port = configured.serf_port ?? gossip?.port
  const peer_port = peer?.port ?? (network ? undefined : listen.peer)
  return {
    reach: 'hosts',
    why,
    at: 'host',
    ...optionalSerfIp(configured.serf_ip ?? gossip?.ip),
    ...(serf_port !== undefined && { serf_port }),
    ...(peer_port !== undefined && { peer_port }),
    ...(proxy && { forwarder_port: proxy.port }),
    ...(network && missing.length > 0 && { relay: { network: network.name, ports: missing } }),
    warnings,
  }
}

const optionalSerfIp = (serf_ip: string | undefined): { serf_ip?: string } =>
  serf_ip === undefined ? {} : { serf_ip }

const formatPort = ({ container, protocol }: RelayPort): string => `${container}/${protocol}`

/** Warns when gossip is published, but not under one number for both TCP and UDP. */
const warnOfPartialGossipPort = (
  published: PortMap,
  port: number,
  isComplete: boolean,
): string[] => {
  const bindings = ['tcp', 'udp'].flatMap((protocol) =>
    findHostBindings(published, `${port}/${protocol}`).map(
      (binding) => `${binding.port}/${protocol}`,
    ),
  )
  if (isComplete || bindings.length === 0) return []
  return [
    `gossip is published at ${[...new Set(bindings)].join(' and ')} only: gossip needs the same port for TCP and UDP, so a relay container publishes it again; to avoid the relay, use -p ${port}:${port} -p ${port}:${port}/udp`,
  ]
}
