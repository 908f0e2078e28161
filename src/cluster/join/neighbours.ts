import { isIP } from 'node:net'
import { joinHostPort } from '../../lib/net.ts'
import type { EngineNode, NeighbourBootRecord } from '../engine-node.ts'
import type { SeedEngine } from './seeds.ts'

/**
 * A node that has started after this one is left to join by itself for so long. A new serf gets the
 * events of long ago from whoever joins it first, but not by its own join.
 */
const LEFT_ALONE_MS = 5_000

/** After so long no further neighbour is looked at in one round. */
const LOOKS_MS = 3_000

/** How long a note is believed: any node may be reached in another way while its container stays. */
const KEPT_MS = 300_000
/** A node that is still no member after so long may have moved. */
const KEPT_OWN_MS = 15_000

export type NeighboursOptions = {
  cluster: string
  /** When this node started, unix seconds. */
  started: number
  /** The other nodes of the engine, oldest first. */
  nodes(): Promise<readonly EngineNode[]>
  /** Rejects when it cannot be read; undefined: the node has noted nothing yet. */
  readNote(id: string): Promise<NeighbourBootRecord | undefined>
  /** Whether a live member of the cluster is at this address, or `address:port`. */
  isMember(place: string): boolean
  now(): number
}

type Neighbour = { address: string; started: number }

/** Finds the other nodes of the cluster on this engine, for this node to join them. */
export const createNeighbourFinder = (options: NeighboursOptions): SeedEngine => {
  const { nodes, isMember, now } = options
  // Each look starts a process in the node that is looked at.
  const known = new Map<string, { found: Neighbour | undefined; until: number }>()
  // Nodes that were offered before; some of them are looked at each time.
  const offered = new Set<string>()
  const silent = new Set<string>()

  const lookAt = async ({ id, key, addresses }: EngineNode): Promise<Neighbour | undefined> => {
    const kept = known.get(key)
    if (kept && now() < kept.until) return kept.found
    const note = await options.readNote(id)
    if (note === undefined) return undefined
    const found = neighbourOf(note, options.cluster)
    const isOwn = addresses.includes(note.serf_ip ?? '')
    if (found === undefined && isOwn) known.set(key, { found, until: Number.POSITIVE_INFINITY })
    else if (isOwn) known.set(key, { found, until: now() + KEPT_OWN_MS })
    else if (note.reach === 'hosts') known.set(key, { found, until: now() + KEPT_MS })
    return found
  }
  const forgetOthers = (all: readonly EngineNode[]): void => {
    const there = new Set(all.map(({ key }) => key))
    for (const some of [known, offered]) {
      for (const key of some.keys()) if (!there.has(key)) some.delete(key)
    }
  }
  const joinsByItself = ({ started }: Neighbour): boolean =>
    started > options.started && now() - 1000 * started < LEFT_ALONE_MS

  return {
    addressOf: async (name) => {
      const node = (await nodes()).find(({ names }) => names.includes(name))
      return node?.isRunning ? (await lookAt(node))?.address : undefined
    },

    neighbours: async () => {
      const addresses: string[] = []
      const until = performance.now() + LOOKS_MS
      const all = await nodes()
      forgetOthers(all)
      // A node that cannot be looked at must not keep the others from being found.
      for (const node of [...all].sort((a, b) => +silent.has(a.id) - +silent.has(b.id))) {
        if (performance.now() > until) break
        if (!node.isRunning || node.addresses.some(isMember)) continue
        const isNew = !offered.has(node.key)
        silent.delete(node.id)
        const found = await lookAt(node).catch(() => void silent.add(node.id))
        if (!found || joinsByItself(found) || isMember(found.address)) continue
        offered.add(node.key)
        addresses.push(found.address)
        // Joining one brings the others; whoever is still missing then is looked at in the next round.
        if (isNew) break
      }
      return addresses
    },
  }
}

const neighbourOf = (note: NeighbourBootRecord, cluster: string): Neighbour | undefined => {
  const { serf_ip = '', serf_port, timestamp } = note
  if (note.cluster !== cluster || isIP(serf_ip) === 0 || !Number.isInteger(serf_port)) {
    return undefined
  }
  return { address: joinHostPort(serf_ip, Number(serf_port)), started: Number(timestamp) }
}
