import { gossipAddress } from '../../cluster/join/join-targets.ts'
import type { SerfConnection, SerfMember } from '../../drivers/serf/client.ts'

/** A member that has run this long when this node starts may hold events from before that. */
const MIN_AGE_S = 5
/** Serf joins addresses one by one, and each that does not answer takes 10 s. */
const MAX_JOIN_ADDRESSES = 2

type ReplayGuardSerf = Pick<SerfConnection, 'members' | 'stats'>

/** A join that suppresses old events. Serf does that only while it runs the command. */
type SuppressingJoin = {
  /** Serf's event clock at the start of the command. */
  clock: Promise<number>
  /** Set when the command has ended: whether it has joined an older member. */
  hasJoinedOlder?: Promise<boolean>
}

/**
 * Keeps a new node from handling events that predate it. Every Serf remembers the last 512 events and
 * replays them to each member that joins. A join can ask for new events only, but the joined member
 * decides what is new, and one that is new itself cannot know. So the new node must also join an
 * older member. How long that takes depends on the load of the machine.
 */
export const createReplayGuard = ({ started }: { started(): number }) => {
  let isNew = true
  let since = 0
  let suppressing: SuppressingJoin | undefined
  let pending: Promise<string[]> | undefined
  let latest: Promise<unknown> = Promise.resolve()

  const olderAddresses = (members: readonly SerfMember[]): string[] =>
    members
      .filter(({ status, tags }) => {
        return status === 'alive' && Number(tags['timestamp']) < started() - MIN_AGE_S
      })
      .map(gossipAddress)

  /** The addresses of a few older members. */
  const older = async (serf: ReplayGuardSerf): Promise<string[]> => {
    // A burst of events shares one request, but none that was sent before an event arrived.
    pending ??= latest.then(() => {
      pending = undefined
      return serf.members().then(olderAddresses, () => [])
    })
    latest = pending
    return (await pending).slice(0, MAX_JOIN_ADDRESSES)
  }

  const includesOlder = async (serf: ReplayGuardSerf, addresses: readonly string[]) => {
    // The join has succeeded even if Serf exits now.
    const members = isNew ? await serf.members().catch(() => []) : []
    return olderAddresses(members).some((address) => addresses.includes(address))
  }

  const isReplayedAround = async (join: SuppressingJoin, serf: ReplayGuardSerf, ltime: number) => {
    // After this round trip, a response that Serf sent before the event has been read too.
    if (olderAddresses(await serf.members().catch(() => [])).length === 0) return false
    return ltime < (await join.clock) || (await join.hasJoinedOlder) === false
  }

  return {
    isNew: (): boolean => isNew,
    begin: (): void => {
      isNew = true
      since = 0
    },
    end: (): void => {
      isNew = false
    },
    /** The Lamport time of the first event that is newer than this node's join. */
    since: (): number => since,
    older,
    /** Whether these addresses can be joined without suppressing old events. Call it right before. */
    mayReplay: async (serf: ReplayGuardSerf, addresses: readonly string[]): Promise<boolean> => {
      if (!isNew) return true
      const members = await serf.members()
      const known = members.map(gossipAddress)
      if (
        olderAddresses(members).length === 0 &&
        addresses.every((address) => known.includes(address))
      )
        return true
      // Events that other members have replayed may be read from the stream only after the join.
      since = Math.max(since, await readEventClock(serf))
      return false
    },
    isSuppressing: (): boolean => suppressing !== undefined,
    /** Runs `join`, which must at once ask `serf` to join these addresses without their old events. */
    suppress: async (
      serf: ReplayGuardSerf,
      addresses: readonly string[],
      join: () => Promise<number>,
    ): Promise<number> => {
      // Not awaited, so that Serf runs both commands with no round trip between them.
      const current: SuppressingJoin = { clock: readEventClock(serf).catch(() => 0) }
      suppressing = current
      try {
        const joinedCount = await join()
        current.hasJoinedOlder = includesOlder(serf, addresses)
        if (await current.hasJoinedOlder) {
          since = Math.max(since, await current.clock)
          isNew = false
        }
        return joinedCount
      } finally {
        current.hasJoinedOlder ??= Promise.resolve(false)
        suppressing = undefined
      }
    },
    /** During `suppress`: whether an event may have been replayed just before or after the command. */
    hasEscapedSuppression: (serf: ReplayGuardSerf, ltime: number): Promise<boolean> | undefined =>
      suppressing && isReplayedAround(suppressing, serf, ltime),
  }
}

const readEventClock = async (serf: ReplayGuardSerf): Promise<number> =>
  Number((await serf.stats())['serf']?.['event_time']) || 0
