import type { SerfConnection, SerfMember } from '../../drivers/serf/client.ts'
import { joinHostPort } from '../../lib/net.ts'

/** Who has run for so many seconds when this node starts may have events that are older than it. */
const OLDER_S = 5
/** Serf tries them in turn, and one that does not answer takes 10 s. */
const MOST_JOINED = 2

type AskedSerf = Pick<SerfConnection, 'members' | 'stats'>

/**
 * Tells which events are older than a new node, so that it does not take them for news. Each Serf remembers
 * the last 512 events and sends them to every member that joins. A join can ask for new events only. But what
 * counts as new is decided by the member that is joined, and one that is new itself does not know it. So the
 * new node also has to join an older member. How long that takes depends on the load of the machine.
 */
export const createReplayGuard = ({ started }: { started(): number }) => {
  let isNew = true
  let since = 0
  let asking: Promise<string[]> | undefined

  const olderOf = (members: readonly SerfMember[]): string[] =>
    members
      .filter(({ status, tags }) => {
        return status === 'alive' && Number(tags['timestamp']) < started() - OLDER_S
      })
      .map(addressOf)

  /** Where older members are. */
  const older = async (serf: AskedSerf): Promise<string[]> => {
    // A burst of events asks once.
    asking ??= serf
      .members()
      .then(olderOf, () => [])
      .finally(() => {
        asking = undefined
      })
    return (await asking).slice(0, MOST_JOINED)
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
    /** The Lamport time of the first event that was not there before this node joined. */
    since: (): number => since,
    older,
    /** Whether these can be joined without having old events left out; called right before. */
    mayReplay: async (serf: AskedSerf, addresses: readonly string[]): Promise<boolean> => {
      if (!isNew) return true
      const members = await serf.members()
      const known = members.map(addressOf)
      if (olderOf(members).length === 0 && addresses.every((one) => known.includes(one)))
        return true
      // What others have brought may be read from the stream only after the join.
      since = Math.max(since, Number((await serf.stats())['serf']?.['event_time']) || 0)
      return false
    },
    /** These were joined, and old events left out. */
    joined: async (serf: AskedSerf, addresses: readonly string[]): Promise<void> => {
      // The join has succeeded even if serf ends here.
      const members = isNew ? await serf.members().catch(() => []) : []
      if (olderOf(members).some((one) => addresses.includes(one))) isNew = false
    },
  }
}

const addressOf = ({ addr, port }: SerfMember): string => joinHostPort(addr, port)
