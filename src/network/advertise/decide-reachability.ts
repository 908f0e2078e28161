import type { PortMap } from '../../drivers/docker/container-types.ts'
import { chooseSharedNetwork, type Neighbor, type SharedNetwork } from './neighbors.ts'
import { type AttachedNetwork, isOutside } from './networks.ts'
import { findGossipBinding, findHostBindings } from './published-ports.ts'
import { findUnpublishedPorts, type RelayPort, type RequestedPort } from './relay/relay-ports.ts'

/** From where a node can be reached: its own engine, or every host of the cluster. */
export type Reachability = 'engine' | 'hosts'

/** All that the decision depends on. */
export type ReachabilityFacts = {
  /** What the user said; it wins. */
  given: { reach?: Reachability; serf_ip?: string; serf_port?: number }
  /**
   * Where serf, the peer channel and the forwarder listen in the node; no `peer`: there is no channel, no
   * `forwarder`: it has nothing to serve.
   */
  listen: { gossip: number; peer?: number; forwarder?: number }
  /** The own container; undefined when there is no engine to ask. */
  container?: { networks: readonly AttachedNetwork[]; published: PortMap }
  /** The container's own address: of the interface that the default route leaves by. */
  address?: string
  /** IP addresses at which others of the cluster are or may be. */
  seeds: readonly string[]
  /** Whether `given.serf_ip` is not an address of this container. */
  isToldElsewhere: boolean
  /** Nodes of the cluster on this engine, as far as it matters where they are. */
  neighbors: readonly Neighbor[]
  /** `ports` of the children. */
  ports: readonly RequestedPort[]
}

export type ReachabilityDecision = {
  reach: Reachability
  /** For the log. */
  why: string
  /**
   * Whose address is told: the container's `own`, at which each port is itself, or one of the
   * `host`, at which it is what is published there.
   */
  at: 'own' | 'host'
  /** undefined: an address of the host, or there is none. */
  serf_ip?: string
  /** undefined: what the relay gets. */
  serf_port?: number
  peer_port?: number
  forwarder_port?: number
  /** What nothing publishes yet, and the network of the node that the relay has to be on. */
  relay?: { network: string; ports: RelayPort[] }
  warnings: string[]
}

/** Networks that lead to other hosts by themselves. */
export const MULTI_HOST_DRIVERS: ReadonlySet<string> = new Set([
  'host',
  'overlay',
  'macvlan',
  'ipvlan',
])

const NO_ENGINE =
  'without a Docker socket, this node cannot find out the address of its host; for other hosts to reach it, set SERF_IP and publish its ports'

/**
 * From where the node is to be reached and what it tells of itself. `hosts` when it was asked for, when
 * gossip is published, when somebody of the cluster is elsewhere, and on networks that span hosts.
 */
export const decideReachability = (facts: ReachabilityFacts): ReachabilityDecision => {
  const { given, container, neighbors, address } = facts
  const direct = container?.networks.find(({ driver }) => MULTI_HOST_DRIVERS.has(driver))
  if (direct) {
    const why = `the network ${direct.name} (${direct.driver}) leads to other hosts`
    return atOwn(facts, { reach: given.reach ?? 'hosts', why }, direct.ip || facts.address)
  }
  const { ip, apart } = chooseSharedNetwork(container?.networks ?? [], neighbors, address)
  if (given.reach === 'engine') {
    const found = atOwn(facts, { reach: 'engine', why: 'it was asked for' }, ip)
    const cure = `${CONNECT}, or leave out SERFNODE_REACH=engine`
    return apart ? { ...found, warnings: [`${isApart(apart)}: ${cure}`] } : found
  }
  const why = whyHosts(facts, apart)
  if (why === undefined) {
    return atOwn(facts, { reach: 'engine', why: 'nothing leads to other hosts' }, ip)
  }
  if (container)
    return atHost({ ...facts, ...(ip !== undefined && { address: ip }) }, why, container)
  const warnings = given.serf_ip === undefined ? [NO_ENGINE] : []
  return { ...atOwn(facts, { reach: 'engine', why: 'there is no Docker socket' }), warnings }
}

const LOOPBACK = { ip: '127.0.0.0', prefix: 8 }

const CONNECT = 'connect both nodes to one network with: docker network connect'

const isApart = ({ name }: Neighbor): string =>
  `${name} is on another Docker network and cannot reach this node`

/** Why the node has to be reached from other hosts; undefined when nothing says so. */
const whyHosts = (facts: ReachabilityFacts, apart: SharedNetwork['apart']): string | undefined => {
  const { given, listen, container, seeds, neighbors } = facts
  if (given.reach === 'hosts') return 'it was asked for'
  const published = container?.published ?? {}
  const [gossip] = ['tcp', 'udp'].flatMap((each) =>
    findHostBindings(published, `${listen.gossip}/${each}`),
  )
  if (gossip) return `gossip is published at port ${gossip.port}`
  if (facts.isToldElsewhere) return `SERF_IP ${given.serf_ip} is not an address of this container`
  const outside = seeds.find(isOutside([LOOPBACK, ...(container?.networks ?? [])]))
  if (container && outside !== undefined) return `${outside} is outside of this node's networks`
  if (neighbors.some(({ reach }) => reach === 'hosts')) {
    return 'another node on this engine is reachable from other hosts'
  }
  return apart && `${apart.name} is on another Docker network`
}

const atOwn = (
  { given, listen, address }: ReachabilityFacts,
  what: Pick<ReachabilityDecision, 'reach' | 'why'>,
  own = address,
): ReachabilityDecision => ({
  ...what,
  at: 'own',
  ...tellIp(given.serf_ip ?? own),
  serf_port: given.serf_port ?? listen.gossip,
  ...(listen.peer !== undefined && { peer_port: listen.peer }),
  warnings: [],
})

const atHost = (
  facts: ReachabilityFacts,
  why: string,
  { networks, published }: NonNullable<ReachabilityFacts['container']>,
): ReachabilityDecision => {
  const { given, listen } = facts
  const gossip = findGossipBinding(published, listen.gossip)
  const peer =
    listen.peer === undefined ? undefined : findHostBindings(published, `${listen.peer}/tcp`)[0]
  const forwarder =
    listen.forwarder === undefined
      ? undefined
      : findHostBindings(published, `${listen.forwarder}/tcp`)[0]
  const missing = findUnpublishedPorts(facts, { gossip, peer, forwarder, published })
  const network = networks.find((one) => one.driver === 'bridge' && !one.internal && one.ip !== '')
  const warnings = halfPublished(published, listen.gossip, gossip !== undefined)
  if (missing.length > 0 && !network) {
    const text = `${missing.map(nameOf).join(', ')} cannot be published for other hosts, because this node is not on a Docker bridge network that leads out of this host: connect it to one with: docker network connect (needed because ${why})`
    // Gossip that nobody can reach would only make others believe that this node is dead.
    if (!gossip) return { ...atOwn(facts, { reach: 'engine', why }), warnings: [...warnings, text] }
    warnings.push(text)
  }
  const serf_port = given.serf_port ?? gossip?.port
  const peer_port = peer?.port ?? (network ? undefined : listen.peer)
  return {
    reach: 'hosts',
    why,
    at: 'host',
    ...tellIp(given.serf_ip ?? gossip?.ip),
    ...(serf_port !== undefined && { serf_port }),
    ...(peer_port !== undefined && { peer_port }),
    ...(forwarder && { forwarder_port: forwarder.port }),
    ...(network && missing.length > 0 && { relay: { network: network.name, ports: missing } }),
    warnings,
  }
}

const tellIp = (serf_ip: string | undefined): { serf_ip?: string } =>
  serf_ip === undefined ? {} : { serf_ip }

const nameOf = ({ container, protocol }: RelayPort): string => `${container}/${protocol}`

const halfPublished = (published: PortMap, port: number, isWhole: boolean): string[] => {
  const found = ['tcp', 'udp'].flatMap((protocol) =>
    findHostBindings(published, `${port}/${protocol}`).map((place) => `${place.port}/${protocol}`),
  )
  if (isWhole || found.length === 0) return []
  return [
    `gossip is published at ${[...new Set(found)].join(' and ')} only: gossip needs the same port for TCP and UDP, so a relay container publishes it again; to avoid the relay, use -p ${port}:${port} -p ${port}:${port}/udp`,
  ]
}
