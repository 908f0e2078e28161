import { lookup } from 'node:dns/promises'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { createCachedLookup } from '../../cluster/join/cached-lookup.ts'
import type { LostMember } from '../../cluster/join/join-targets.ts'
import { findSeeds, type SeedEngine } from '../../cluster/join/seeds.ts'
import { stayJoined } from '../../cluster/join/stay-joined.ts'
import { addressPeers, configuredTokens, hasExplicitPeer } from '../../cluster/peer-settings.ts'
import { decodeToken, type Seed } from '../../cluster/secret/token.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import type { Settings } from '../../spec/types.ts'

export type JoinerOptions = {
  /** The member name of this node. */
  self: string
  settings: Pick<Settings, 'peers' | 'token'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  engine: SeedEngine | undefined
  /** Resolves when serf answers. */
  up: Promise<void>
  /** Has serf join these addresses. */
  join(addresses: string[]): Promise<number>
  /** Members that were there and are not, and did not leave. */
  lost(): readonly LostMember[]
  /** A peer that cannot be joined, and undefined when it can again. */
  onProblem(peer: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Connects what keeps the node joined with the places where other nodes are found. */
export const createJoiner = (options: JoinerOptions) => {
  const { settings, catalog, engine } = options
  const wake = createWaker()
  const tokenSeeds = configuredTokens(settings).flatMap((token) => decodeToken(token).seeds)
  let seeds: readonly Seed[] = tokenSeeds
  return {
    /** Where other nodes may be, as far as it is known; the token's seeds come first. */
    seeds: (): readonly Seed[] => seeds,
    /** Joins again now, because a member that was missing may be there. */
    now: wake.now,
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      // The engine takes its time to find a first neighbour, so it is asked while serf starts.
      let early = engine?.neighbours().catch(() => [])
      const neighbours = async (): Promise<string[]> => {
        const found = await early
        early = undefined
        return found?.length ? found : ((await engine?.neighbours()) ?? [])
      }
      await options.up
      const lookUp = createCachedLookup({
        resolve: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
      })
      await stayJoined({
        ...options,
        members: () => catalog.snapshot().members,
        changes: (until) => catalog.changes(until),
        seeds: async () => {
          const found = await findSeeds({
            peers: addressPeers(settings),
            remembered: tokenSeeds.map(({ address }) => address),
            engine: engine && { ...engine, neighbours },
            lookup: lookUp,
          })
          seeds = [...tokenSeeds, ...found.addresses.map((address) => ({ address }))]
          return found
        },
        hasPeer: hasExplicitPeer(settings),
        wait: (ms, until) => wake.next(ms, until),
      })
    },
  }
}
