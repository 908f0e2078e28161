import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import type { AttachedNetwork } from './networks.ts'
import { RELAY_OF } from './relay/relay-container.ts'

/** Another node of the cluster on this engine. */
export type Neighbor = {
  /** The name of its container. */
  name: string
  /** The names of its Docker networks. */
  networks: readonly string[]
  /** Absent until the node has saved its decision. */
  reach?: 'engine' | 'hosts'
}

/** A running container of the Serfnode image on this engine. */
type NeighborContainer = Pick<
  ContainerSummary,
  'Id' | 'Names' | 'Labels' | 'Ports' | 'HostConfig' | 'NetworkSettings'
> & {
  cluster: string | undefined
  /** False for a child or a helper. */
  isNode: boolean
}

/** The part of a node's saved state that matters here. */
type NeighborState = { cluster?: string; reach?: Neighbor['reach'] }

type NeighborFinderOptions = {
  /** The id of this node's container. */
  self: string
  cluster: string
  containers(): Promise<readonly NeighborContainer[]>
  /** True only if the container certainly belongs to another cluster. */
  isInOtherCluster(id: string): Promise<boolean>
  /** The saved state of the node in a container; undefined if it is missing or unreadable. */
  readState(id: string): Promise<NeighborState | undefined>
}

/** Each read starts a process in another container. */
const MAX_READS = 4

/**
 * Finds the neighbors that affect this node's reachability: those that other hosts reach, and those
 * that are not on all of this node's networks. The search stops at the first decisive one.
 */
export const createNeighborFinder = (options: NeighborFinderOptions) => {
  const { self, cluster, containers, isInOtherCluster, readState } = options
  const states = new Map<string, NeighborState>()
  const unreadable = new Set<string>()

  const getState = async (
    container: NeighborContainer,
    mayRead: boolean,
  ): Promise<NeighborState | undefined> => {
    const cached = states.get(cacheKey(container))
    if (cached || !mayRead) return cached
    const state = await readState(container.Id)
    if (state) states.set(cacheKey(container), state)
    else unreadable.add(cacheKey(container))
    return state
  }

  return async (localNetworks: readonly string[]): Promise<Neighbor[]> => {
    const others = (await containers()).filter(
      ({ Id, Labels }) => Id !== self && Labels[RELAY_OF] !== self,
    )
    const relay = others.find(
      (container) => container.Labels[RELAY_OF] !== undefined && container.cluster === cluster,
    )
    if (relay) return [{ ...toNeighbor(relay), reach: 'hosts' }]
    const runningKeys = new Set(others.map(cacheKey))
    for (const key of states.keys()) if (!runningKeys.has(key)) states.delete(key)
    for (const key of unreadable) if (!runningKeys.has(key)) unreadable.delete(key)

    const relevant: Neighbor[] = []
    const isOnAllNetworks = (container: NeighborContainer) =>
      localNetworks.every((name) => networkNames(container).includes(name))
    const candidates = others.filter(
      (container) =>
        container.isNode && (mayReachOtherHosts(container) || !isOnAllNetworks(container)),
    )
    let reads = 0
    // Unreadable nodes go last, so that they do not use up the reads.
    for (const container of candidates.sort(
      (a, b) => +unreadable.has(cacheKey(a)) - +unreadable.has(cacheKey(b)),
    )) {
      if (await isInOtherCluster(container.Id)) continue
      const isCached = states.has(cacheKey(container))
      const state = await getState(container, reads < MAX_READS)
      if (!isCached) reads++
      if (state && state.cluster !== cluster) continue
      const neighbor = { ...toNeighbor(container), ...(state?.reach && { reach: state.reach }) }
      // A node on the host's network reaches every network; one in another's namespace lists none.
      const reachesAllNetworks = HOST_OR_NO_NETWORK.has(neighbor.networks[0])
      if (reachesAllNetworks && state?.reach !== 'hosts') continue
      relevant.push(neighbor)
      const isIsolated = !neighbor.networks.some((name) => localNetworks.includes(name))
      if (state?.reach === 'hosts' || (state?.reach && isIsolated)) break
    }
    return relevant
  }
}

const HOST_OR_NO_NETWORK = new Set([undefined, 'host'])

const networkNames = ({ NetworkSettings }: NeighborContainer) =>
  Object.keys(NetworkSettings.Networks)

const toNeighbor = (container: NeighborContainer): Neighbor => ({
  name: (container.Names[0] ?? container.Id.slice(0, 12)).replace(/^\//, ''),
  networks: networkNames(container),
})

/** Changes at each start of the container, because its endpoint ids do. */
const cacheKey = ({ Id, NetworkSettings }: NeighborContainer): string =>
  [Id, ...Object.values(NetworkSettings.Networks).map(({ EndpointID }) => EndpointID)].join(' ')

/** The only UDP port that a node usually publishes is gossip. */
const mayReachOtherHosts = ({ Ports, HostConfig }: NeighborContainer): boolean =>
  HostConfig.NetworkMode === 'host' ||
  Ports.some(({ Type, PublicPort }) => Type === 'udp' && PublicPort !== undefined)

export type SharedNetwork = {
  /** This node's address on the network that has the most neighbors. */
  ip?: string
  /** A neighbor that is not on that network, and so cannot reach this node. */
  isolated?: Neighbor
}

/** Chooses the network on which neighbors reach this node. `address` wins a tie. */
export const chooseSharedNetwork = (
  networks: readonly AttachedNetwork[],
  neighbors: readonly Neighbor[],
  address: string | undefined,
): SharedNetwork => {
  const [best] = networks
    .filter(({ ip }) => ip !== '')
    .map(({ name, ip }) => ({
      ip,
      peers: neighbors.filter((other) => other.networks.includes(name)),
    }))
    .sort((a, b) => b.peers.length - a.peers.length || +(b.ip === address) - +(a.ip === address))
  const ip = best && best.peers.length > 0 ? best.ip : address
  // An undecided neighbor may belong to another cluster, and one with `hosts` needs no shared
  // network.
  const isolated =
    best && neighbors.find((other) => other.reach === 'engine' && !best.peers.includes(other))
  return { ...(ip !== undefined && { ip }), ...(isolated && { isolated }) }
}
