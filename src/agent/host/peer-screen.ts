// Keeps a host's tables from the hosts that were removed, and their changes out of its tables.
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { createStateDecoder, hostSpecCodec } from '../../scheduler/codec.ts'
import { isRemovedHost, isRemovedMember } from '../../scheduler/host-removal.ts'
import { STATE_TABLE } from './host-facts.ts'

/**
 * - `unidentified`: gossip has not brought its host id yet, and it may be a removed one.
 * - `removed`: it gets only `notice`, from which it learns that.
 */
export type PeerStanding =
  | { kind: 'member' | 'unidentified' }
  | { kind: 'removed'; notice: readonly TableEntry[] }

export type PeerScreen = {
  /** The members from which this host may take changes of the table. */
  sources(tableName: string, members: readonly Member[]): readonly Member[]
  standing(tableName: string, memberId: string): PeerStanding
}

type ReadableTable = Pick<Table, 'index' | 'since' | 'changes'>

/** For a node that runs no services, and so cannot know who was removed. */
export const OPEN_SCREEN: PeerScreen = {
  sources: (_, members) => members,
  standing: () => ({ kind: 'member' }),
}

/** For a host that has not read its records yet. */
export const CLOSED_SCREEN: PeerScreen = { ...OPEN_SCREEN, sources: () => [] }

type PeerScreenOptions = {
  self: string
  table: Pick<Table, 'records' | 'get'>
  catalog: Pick<Catalog, 'snapshot'>
  /** The member has the id of a host that is another machine. */
  isOutranked?(member: Member): boolean
  /** Whether this host still waits for the first records from a peer. */
  isSyncing(): boolean
}

export const createPeerScreen = ({
  self,
  table,
  catalog,
  isSyncing,
  isOutranked,
}: PeerScreenOptions): PeerScreen => {
  const decodeState = createStateDecoder()
  // Not the scheduler's view: a removal and the secrets set after it may arrive in one response.
  const readHostSpecs = () =>
    decodeState(table.records().filter(({ key }) => key.startsWith(hostSpecCodec.prefix)))

  return {
    sources: (tableName, members) => {
      const state = readHostSpecs()
      // Plain nodes would serve the other tables to a removed host, so it asks the hosts first.
      if (isRemovedHost(state, self) || (tableName !== STATE_TABLE && isSyncing())) return []
      return members.filter(
        (member) =>
          !isRemovedMember(state, { id: member.id, host: member.tags[STATE_TABLE] }) &&
          !isOutranked?.(member),
      )
    },
    standing: (tableName, id) => {
      const state = readHostSpecs()
      const host = catalog.snapshot().members.find((member) => member.id === id)?.tags[STATE_TABLE]
      const isForHosts = tableName === STATE_TABLE
      if (host !== undefined && isRemovedHost(state, host)) {
        const entry = isForHosts ? table.get(hostSpecCodec.key(host)) : undefined
        return { kind: 'removed', notice: entry ? [entry] : [] }
      }
      const hasRemovals = [...state.hostSpecs.values()].some(({ removed }) => removed)
      return { kind: isForHosts && hasRemovals && host === undefined ? 'unidentified' : 'member' }
    },
  }
}

class UnidentifiedPeerError extends SerfnodeError<'not-known'> {}

/** Unlike any index of a table, so a peer that gets a new host id starts from the beginning. */
const WITHHELD_INDEX = 'withheld'

/** The table as a peer may read it. `standing` is asked at each use, because a long poll outlasts it. */
export const screenTable = (table: ReadableTable, standing: () => PeerStanding): ReadableTable => ({
  changes: table.changes,
  index: () => (standing().kind === 'removed' ? WITHHELD_INDEX : table.index()),
  since: (index) => {
    const peer = standing()
    if (peer.kind === 'removed') return { index: WITHHELD_INDEX, records: [...peer.notice] }
    if (peer.kind === 'member') return table.since(index)
    const message = 'gossip has not brought the host id of the caller yet'
    throw new UnidentifiedPeerError('not-known', message, { retryable: true })
  },
})
