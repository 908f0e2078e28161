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

type JoinerOptions = {
  /** The member name of this node. */
  self: string
  settings: Pick<Settings, 'peers' | 'token'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  engine: SeedEngine | undefined
  /** Resolves when Serf answers. */
  up: Promise<void>
  /** Asks Serf to join these addresses. */
  join(addresses: string[]): Promise<number>
  /** Members that disappeared without leaving. */
  lost(): readonly LostMember[]
  /** The addresses of hosts that are gone for good, which are no seeds any more. */
  departedAddresses(): readonly string[]
  /** Called when a peer cannot be joined, and with undefined once it can. */
  onProblem(peer: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Connects the join loop to its sources of seeds: tokens, PEER, DNS and the engine. */
export const createJoiner = (options: JoinerOptions) => {
  const { self, join, lost, onProblem, log, signal, settings, catalog, engine } = options
  const wake = createWaker()
  const tokenSeeds = configuredTokens(settings).flatMap((token) => decodeToken(token).seeds)
  let seeds: readonly Seed[] = tokenSeeds
  const isExpected = (address: string): boolean => !options.departedAddresses().includes(address)
  return {
    /** The latest known seeds, those of the tokens first. */
    seeds: (): readonly Seed[] => seeds.filter(({ address }) => isExpected(address)),
    /** Triggers an immediate join, for example because a missing member has answered. */
    now: wake.now,
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      // The first neighbour lookup is slow, so it runs while Serf starts.
      let prefetched = engine?.neighbours().catch(() => [])
      const neighbours = async (): Promise<string[]> => {
        const addresses = await prefetched
        prefetched = undefined
        return addresses?.length ? addresses : ((await engine?.neighbours()) ?? [])
      }
      await options.up
      const cachedLookup = createCachedLookup({
        resolve: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
      })
      await stayJoined({
        self,
        join,
        lost,
        onProblem,
        log,
        signal,
        members: () => catalog.snapshot().members,
        changes: (until) => catalog.changes(until),
        seeds: async () => {
          const resolved = await findSeeds({
            peers: addressPeers(settings),
            remembered: tokenSeeds.map(({ address }) => address),
            engine: engine && { ...engine, neighbours },
            lookup: cachedLookup,
          })
          seeds = [...tokenSeeds, ...resolved.addresses.map((address) => ({ address }))]
          return {
            ...resolved,
            addresses: resolved.addresses.filter(isExpected),
            remembered: resolved.remembered.filter(isExpected),
          }
        },
        hasPeer: hasExplicitPeer(settings),
        wait: (ms, until) => wake.next(ms, until),
      })
    },
  }
}
