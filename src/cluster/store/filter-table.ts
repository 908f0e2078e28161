// Which peers may read a replicated table, and from which it takes changes.

import { SerfnodeError } from '../../lib/errors.ts'
import type { Member } from '../catalog/member.ts'
import type { TableEntry } from './entry.ts'
import type { Table } from './table.ts'

/**
 * - `unidentified`: gossip has not brought its host id yet, and it may be a removed one.
 * - `old`: it gets the table once, from which it learns whether its data was superseded.
 * - `removed`: it gets only `notice`, from which it learns that.
 */
export type PeerStanding =
  | { kind: 'member' | 'unidentified' | 'old' }
  | { kind: 'removed'; notice: readonly TableEntry[] }

export type PeerFilter = {
  /** The members from which this host may take changes of the table. */
  sources(tableName: string, members: readonly Member[]): readonly Member[]
  standing(tableName: string, memberId: string): PeerStanding
}

type ReadableTable = Pick<Table, 'index' | 'since' | 'changes'>

/** For a node that runs no services, and so cannot know who was removed. */
export const OPEN_FILTER: PeerFilter = {
  sources: (_, members) => members,
  standing: () => ({ kind: 'member' }),
}

/** For a host that has not read its records yet. */
export const CLOSED_FILTER: PeerFilter = { ...OPEN_FILTER, sources: () => [] }

class UnidentifiedPeerError extends SerfnodeError<'not-known'> {}

/** Unlike any index of a table, so a peer that gets a new host id starts from the beginning. */
const WITHHELD_INDEX = 'withheld'

/** The table as a peer may read it. `standing` is asked at each use, because a long poll outlasts it. */
export const filterTable = (table: ReadableTable, standing: () => PeerStanding): ReadableTable => ({
  changes: table.changes,
  index: () => (['removed', 'old'].includes(standing().kind) ? WITHHELD_INDEX : table.index()),
  since: (index) => {
    const peer = standing()
    if (peer.kind === 'removed') return { index: WITHHELD_INDEX, records: [...peer.notice] }
    if (peer.kind === 'old')
      return { index: WITHHELD_INDEX, records: index ? [] : table.since(index).records }
    if (peer.kind === 'member') return table.since(index)
    const message = 'gossip has not brought the host id of the caller yet'
    throw new UnidentifiedPeerError('not-known', message, { retryable: true })
  },
})
