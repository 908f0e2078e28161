import { isIP } from 'node:net'
import { joinHostPort } from '../../lib/net.ts'
import type { EngineNode, NeighbourBootRecord } from '../engine-node.ts'
import type { SeedEngine } from './seeds.ts'

/**
 * A node that started after this one gets this long to join by itself. A new Serf receives old
 * events if another node joins it first, but not through its own join.
 */
const SELF_JOIN_GRACE_MS = 5_000

/** The time limit for inspecting neighbours in one round. */
const ROUND_TIMEOUT_MS = 3_000

/** How long to cache a host address. A node's address can change while its container runs. */
const HOST_ADDRESS_TTL_MS = 300_000
/** How long to cache a container address. A node that is still not a member may have moved. */
const CONTAINER_ADDRESS_TTL_MS = 15_000

type EngineSeedsOptions = {
  cluster: string
  /** The start time of this node in unix seconds. */
  started: number
  /** The other nodes on the engine, oldest first. */
  nodes(): Promise<readonly EngineNode[]>
  /** Reads a node's boot.json. Returns undefined if it is not written yet, and rejects on errors. */
  readBoot(id: string): Promise<NeighbourBootRecord | undefined>
  /** Whether a live member is at this IP or `ip:port`. */
  isMember(address: string): boolean
  now(): number
}

type Neighbour = { address: string; started: number }

/** Finds the other nodes of the cluster on this engine, so that this node can join them. */
export const createEngineSeeds = (options: EngineSeedsOptions): SeedEngine => {
  const { nodes, isMember, now } = options
  // Cached, because reading a boot record starts a process in the other node.
  const cache = new Map<string, { neighbour: Neighbour | undefined; until: number }>()
  // Nodes returned before. Each round returns these again, up to the first new one.
  const offered = new Set<string>()
  const unreadable = new Set<string>()

  const inspect = async ({ id, key, addresses }: EngineNode): Promise<Neighbour | undefined> => {
    const cached = cache.get(key)
    if (cached && now() < cached.until) return cached.neighbour
    const boot = await options.readBoot(id)
    if (boot === undefined) return undefined
    const neighbour = toNeighbour(boot, options.cluster)
    const usesContainerAddress = addresses.includes(boot.serf_ip ?? '')
    if (neighbour === undefined && usesContainerAddress)
      cache.set(key, { neighbour, until: Number.POSITIVE_INFINITY })
    else if (usesContainerAddress)
      cache.set(key, { neighbour, until: now() + CONTAINER_ADDRESS_TTL_MS })
    else if (boot.reach === 'hosts')
      cache.set(key, { neighbour, until: now() + HOST_ADDRESS_TTL_MS })
    return neighbour
  }
  const evictRemoved = (engineNodes: readonly EngineNode[]): void => {
    const currentKeys = new Set(engineNodes.map(({ key }) => key))
    for (const collection of [cache, offered]) {
      for (const key of collection.keys()) if (!currentKeys.has(key)) collection.delete(key)
    }
  }
  const joinsByItself = ({ started }: Neighbour): boolean =>
    started > options.started && now() - 1000 * started < SELF_JOIN_GRACE_MS

  return {
    findContainerAddress: async (name) => {
      const node = (await nodes()).find(({ names }) => names.includes(name))
      return node?.isRunning ? (await inspect(node))?.address : undefined
    },

    neighbours: async () => {
      const addresses: string[] = []
      const deadline = performance.now() + ROUND_TIMEOUT_MS
      const engineNodes = await nodes()
      evictRemoved(engineNodes)
      // Unreadable nodes go last, so that they cannot use up the time for the others.
      for (const node of [...engineNodes].sort(
        (a, b) => +unreadable.has(a.id) - +unreadable.has(b.id),
      )) {
        if (performance.now() > deadline) break
        if (!node.isRunning || node.addresses.some(isMember)) continue
        const isNew = !offered.has(node.key)
        unreadable.delete(node.id)
        const neighbour = await inspect(node).catch(() => void unreadable.add(node.id))
        if (!neighbour || joinsByItself(neighbour) || isMember(neighbour.address)) continue
        offered.add(node.key)
        addresses.push(neighbour.address)
        // Joining one node brings in the others. The next round inspects any that are still missing.
        if (isNew) break
      }
      return addresses
    },
  }
}

const toNeighbour = (boot: NeighbourBootRecord, cluster: string): Neighbour | undefined => {
  const { serf_ip = '', serf_port, timestamp } = boot
  if (boot.cluster !== cluster || isIP(serf_ip) === 0 || !Number.isInteger(serf_port)) {
    return undefined
  }
  return { address: joinHostPort(serf_ip, Number(serf_port)), started: Number(timestamp) }
}
