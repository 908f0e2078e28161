import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import type { AttachedNetwork } from './networks.ts'
import { RELAY_OF } from './relay/relay-container.ts'

/** A running container on this engine that was made of our image. */
export type NeighborContainer = Pick<
  ContainerSummary,
  'Id' | 'Names' | 'Labels' | 'Ports' | 'HostConfig' | 'NetworkSettings'
> & {
  cluster: string | undefined
  /** Whether it is a node, and not a child or a helper. */
  isNode: boolean
}

/** What a node has noted about itself. */
type Note = { cluster?: string; reach?: Neighbor['reach'] }

export type NeighborFinderOptions = {
  /** Id of this node's container. */
  self: string
  cluster: string
  containers(): Promise<readonly NeighborContainer[]>
  /** Whether this container is certainly of another cluster. */
  isInOtherCluster(id: string): Promise<boolean>
  /** The note of the node in this container; undefined when there is none yet, or it cannot be read. */
  readNote(id: string): Promise<Note | undefined>
}

/** Each look starts a process in another container. */
const MOST_LOOKS = 4

/**
 * Finds the nodes of the cluster on this engine that matter for where this one is to be reached: those
 * that other hosts reach, and those that are not on all of its networks. Ends with the first that decides.
 */
export const createNeighborFinder = (options: NeighborFinderOptions) => {
  const { self, cluster, containers, isInOtherCluster, readNote } = options
  const notes = new Map<string, Note>()
  const silent = new Set<string>()

  const noteOf = async (one: NeighborContainer, mayLook: boolean): Promise<Note | undefined> => {
    const known = notes.get(keyOf(one))
    if (known || !mayLook) return known
    const note = await readNote(one.Id)
    if (note) notes.set(keyOf(one), note)
    else silent.add(keyOf(one))
    return note
  }

  /** `own`: the names of this node's networks. */
  return async (own: readonly string[]): Promise<Neighbor[]> => {
    const others = (await containers()).filter(
      ({ Id, Labels }) => Id !== self && Labels[RELAY_OF] !== self,
    )
    const relay = others.find(
      (one) => one.Labels[RELAY_OF] !== undefined && one.cluster === cluster,
    )
    if (relay) return [{ ...besideOf(relay), reach: 'hosts' }]
    const there = new Set(others.map(keyOf))
    for (const key of notes.keys()) if (!there.has(key)) notes.delete(key)
    for (const key of silent) if (!there.has(key)) silent.delete(key)

    const found: Neighbor[] = []
    const isOnAll = (one: NeighborContainer) => own.every((name) => networksOf(one).includes(name))
    const matters = others.filter((one) => one.isNode && (mayBeOnHosts(one) || !isOnAll(one)))
    let looks = 0
    // One that cannot be read must not keep the others from being read.
    for (const one of matters.sort((a, b) => +silent.has(keyOf(a)) - +silent.has(keyOf(b)))) {
      if (await isInOtherCluster(one.Id)) continue
      const isKnown = notes.has(keyOf(one))
      const note = await noteOf(one, looks < MOST_LOOKS)
      if (!isKnown) looks++
      if (note && note.cluster !== cluster) continue
      const neighbors = { ...besideOf(one), ...(note?.reach && { reach: note.reach }) }
      // The host itself reaches every network, and one that uses another container's shows none.
      const isEverywhere = HOST.has(neighbors.networks[0])
      if (isEverywhere && note?.reach !== 'hosts') continue
      found.push(neighbors)
      const isApart = !neighbors.networks.some((name) => own.includes(name))
      if (note?.reach === 'hosts' || (note?.reach && isApart)) break
    }
    return found
  }
}

const HOST = new Set([undefined, 'host'])

const networksOf = ({ NetworkSettings }: NeighborContainer) => Object.keys(NetworkSettings.Networks)

const besideOf = (one: NeighborContainer): Neighbor => ({
  name: (one.Names[0] ?? one.Id.slice(0, 12)).replace(/^\//, ''),
  networks: networksOf(one),
})

/** Another one after each start: an endpoint is new then. */
const keyOf = ({ Id, NetworkSettings }: NeighborContainer): string =>
  [Id, ...Object.values(NetworkSettings.Networks).map(({ EndpointID }) => EndpointID)].join(' ')

/** A node usually publishes nothing but gossip over UDP; and a host's own network leads everywhere. */
const mayBeOnHosts = ({ Ports, HostConfig }: NeighborContainer): boolean =>
  HostConfig.NetworkMode === 'host' ||
  Ports.some(({ Type, PublicPort }) => Type === 'udp' && PublicPort !== undefined)

/** Another node of the cluster on this engine. */
export type Neighbor = {
  /** Of its container. */
  name: string
  /** The names of its Docker networks. */
  networks: readonly string[]
  /** From where it is reached; undefined as long as it does not say. */
  reach?: 'engine' | 'hosts'
}

export type SharedNetwork = {
  /** This node's address on the network on which most of them are. */
  ip?: string
  /** One that is on another network, and so cannot reach this node there. */
  apart?: Neighbor
}

/** Where the nodes beside this one reach it; `address` counts when it makes no difference to them. */
export const chooseSharedNetwork = (
  networks: readonly AttachedNetwork[],
  neighbors: readonly Neighbor[],
  address: string | undefined,
): SharedNetwork => {
  const [best] = networks
    .filter(({ ip }) => ip !== '')
    .map(({ name, ip }) => ({ ip, there: neighbors.filter((one) => one.networks.includes(name)) }))
    .sort((a, b) => b.there.length - a.there.length || +(b.ip === address) - +(a.ip === address))
  const ip = best && best.there.length > 0 ? best.ip : address
  // One that says nothing yet may be of another cluster, and one that other hosts reach is not met here.
  const apart = best && neighbors.find((one) => one.reach === 'engine' && !best.there.includes(one))
  return { ...(ip !== undefined && { ip }), ...(apart && { apart }) }
}
