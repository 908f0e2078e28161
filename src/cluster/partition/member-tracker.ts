import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { monotonicNow } from '../../lib/time.ts'
import { matchesAddress } from '../catalog/address.ts'
import type { Catalog, CatalogSnapshot, Member } from '../catalog/catalog.ts'
import type { LostMember } from '../join/join-targets.ts'
import {
  type KnownMember,
  type KnownMembers,
  restoreKnownMembers,
  updateKnownMembers,
} from './known-members.ts'
import { countsAsMember } from './partition.ts'
import { serializePeers } from './peers-file.ts'

export type MemberTrackerOptions = {
  /** The member name of this node. */
  self: string
  isAgentRestart: boolean
  /** Members that were known when the node was stopped, or its agent was. */
  remembered: readonly KnownMember[]
  catalog: Pick<Catalog, 'snapshot'>
  /** Keeps the text on disk. */
  save(text: string): Promise<void>
  log: Logger
  signal: AbortSignal
}

const SAVE_AGAIN_MS = 60_000
const MOST_DEATHS = 256

/** Remembers the members that are there, and those that were and did not leave. */
export const createMemberTracker = (options: MemberTrackerOptions) => {
  const { self, catalog, log, signal } = options
  const saving = createWaker()
  const deaths: { places: readonly string[]; until: number }[] = []
  const startedAt = monotonicNow()
  let known = restoreKnownMembers(options.remembered, { ...options, now: startedAt })
  let looked: CatalogSnapshot | undefined

  const isDead = ({ tags, ...at }: Pick<Member, 'addr' | 'port' | 'tags'>): boolean =>
    deaths.some(
      ({ places, until }) => matchesAddress(places, at) && Number(tags['timestamp']) < until,
    )
  /** Takes in the catalog as it is now; a thousand members that have changed cost one look. */
  const look = (): KnownMembers => {
    const snapshot = catalog.snapshot()
    // Before the first list nothing is known, and while serf is away nothing new is.
    if (snapshot === looked || snapshot.version === 0 || snapshot.stale) return known
    looked = snapshot
    known = updateKnownMembers(known, snapshot.members, {
      self,
      startedAt,
      isDead,
      now: monotonicNow(),
    })
    saving.now()
    return known
  }

  return {
    look,
    /** As it was at the last look. */
    known: (): KnownMembers => known,
    /** Whether Serf's list was seen since the start, or since the last death. */
    hasLooked: (): boolean => looked !== undefined,
    /** Members that count as a part of the cluster. */
    counted: (): KnownMember[] =>
      [...look().values()].filter((one) => countsAsMember(one, monotonicNow())),
    /** Members that were there and are not, and did not leave. */
    lost: (): LostMember[] =>
      [...look().values()].flatMap(({ addr, port, lostAt }) =>
        lostAt === undefined ? [] : [{ addr, port, lostAt }],
      ),
    /** As `bury` of the catalog: the engine has seen the nodes at these places end. */
    died: (places: readonly string[], until: number): void => {
      deaths.push({ places, until })
      deaths.splice(0, deaths.length - MOST_DEATHS)
      looked = undefined
    },
    /** Saves the members for the next start, until the signal aborts. An empty list replaces nothing. */
    keepSaved: async (): Promise<void> => {
      for (let saved = ''; !signal.aborted; await saving.next(SAVE_AGAIN_MS, signal)) {
        const text = serializePeers(look().values())
        if (known.size === 0 || text === saved) continue
        try {
          await options.save(text)
          saved = text
        } catch (error) {
          const facts = { error: describeError(error) }
          log.warn(facts, 'could not save the list of members, trying again at the next change')
        }
      }
    },
  }
}

export type MemberTracker = ReturnType<typeof createMemberTracker>
