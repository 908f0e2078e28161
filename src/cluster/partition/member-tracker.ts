import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { monotonicNow } from '../../lib/time.ts'
import { matchesAddress } from '../catalog/address.ts'
import type { Catalog, CatalogSnapshot, Member } from '../catalog/catalog.ts'
import { gossipAddress, type LostMember } from '../join/join-targets.ts'
import { type DepartureTest, updateDepartedMembers } from './departed-members.ts'
import {
  type KnownMember,
  type KnownMembers,
  restoreKnownMembers,
  updateKnownMembers,
} from './known-members.ts'
import { countsAsMember } from './partition.ts'
import { serializePeers } from './peers-file.ts'

type MemberTrackerOptions = {
  /** The member name of this node. */
  self: string
  isAgentRestart: boolean
  /** The members that were known when the node or its agent last stopped. */
  remembered: readonly KnownMember[]
  catalog: Pick<Catalog, 'snapshot'>
  /** Writes the content of peers.json. */
  save(text: string): Promise<void>
  log: Logger
  signal: AbortSignal
}

const SAVE_INTERVAL_MS = 60_000
const MAX_DEATHS = 256

/** Tracks the current members and those that disappeared without leaving. */
export const createMemberTracker = (options: MemberTrackerOptions) => {
  const { isAgentRestart, self, catalog, log, signal } = options
  const saveWaker = createWaker()
  const deaths: { addresses: readonly string[]; diedAt: number }[] = []
  const startedAt = monotonicNow()
  const expected = options.remembered.filter((member) => !member.hasDeparted)
  let known = restoreKnownMembers(expected, { isAgentRestart, now: startedAt })
  let departed = options.remembered.filter((member) => member.hasDeparted)
  let hasDeparted: DepartureTest | undefined
  let lastSnapshot: CatalogSnapshot | undefined

  const isDead = ({ tags, ...address }: Pick<Member, 'addr' | 'port' | 'tags'>): boolean =>
    deaths.some(
      ({ addresses, diedAt }) =>
        matchesAddress(addresses, address) && Number(tags['timestamp']) < diedAt,
    )
  /** Catches up with the catalog. Any number of changes since the last call cost one update. */
  const refresh = (): KnownMembers => {
    const snapshot = catalog.snapshot()
    // There is nothing to learn before the first member list or while Serf is down.
    if (snapshot === lastSnapshot || snapshot.version === 0 || snapshot.stale) return known
    lastSnapshot = snapshot
    const now = monotonicNow()
    known = updateKnownMembers(known, snapshot.members, { self, startedAt, isDead, now })
    dropDeparted()
    saveWaker.now()
    return known
  }
  /** Returns whether a member has newly departed. */
  const dropDeparted = (): boolean => {
    const before = new Set(departed.map(({ id }) => id))
    const { members } = catalog.snapshot()
    departed = updateDepartedMembers(departed, { known, members, hasDeparted, now: monotonicNow() })
    const ids = new Set(departed.map(({ id }) => id))
    if (ids.size > 0) known = new Map([...known].filter(([id]) => !ids.has(id)))
    return [...ids].some((id) => !before.has(id))
  }

  return {
    refresh,
    /** The result of the last refresh. */
    known: (): KnownMembers => known,
    /** Whether Serf's list has been read since the start, or since the last death. */
    isSynced: (): boolean => lastSnapshot !== undefined,
    /** The members that count as part of the cluster. */
    counted: (): KnownMember[] =>
      [...refresh().values()].filter((member) => countsAsMember(member, monotonicNow())),
    /** Members that disappeared without leaving. */
    lost: (): LostMember[] =>
      [...refresh().values()].flatMap(({ addr, port, lostAt }) =>
        lostAt === undefined ? [] : [{ addr, port, lostAt }],
      ),
    /** The gossip addresses of the members whose hosts are gone for good. */
    departedAddresses: (): string[] => departed.map(gossipAddress),
    /** Returns whether a member has newly departed. */
    setDeparted: (test: DepartureTest): boolean => {
      hasDeparted = test
      const hasChanged = dropDeparted()
      if (hasChanged) saveWaker.now()
      return hasChanged
    },
    /** Like the catalog's `markDead`: the local engine saw the nodes at these addresses exit. */
    markDead: (addresses: readonly string[], diedAt: number): void => {
      deaths.push({ addresses, diedAt })
      deaths.splice(0, deaths.length - MAX_DEATHS)
      lastSnapshot = undefined
    },
    /** Saves the members for the next start, until the signal aborts. Never saves an empty list. */
    persist: async (): Promise<void> => {
      for (let saved = ''; !signal.aborted; await saveWaker.next(SAVE_INTERVAL_MS, signal)) {
        const members = [...refresh().values(), ...departed]
        const text = serializePeers(members)
        if (members.length === 0 || text === saved) continue
        try {
          await options.save(text)
          saved = text
        } catch (error) {
          const fields = { error: describeError(error) }
          log.warn(fields, 'could not save the list of members, trying again at the next change')
        }
      }
    },
  }
}

export type MemberTracker = ReturnType<typeof createMemberTracker>
