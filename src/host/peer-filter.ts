// Keeps a host's tables from the hosts that were removed or are below the floor, and their changes out of its tables.

import type { Catalog } from '../cluster/catalog/catalog.ts'
import type { Member } from '../cluster/catalog/member.ts'
import { STATE_TABLE } from '../cluster/catalog/tags.ts'
import type { PeerFilter } from '../cluster/store/filter-table.ts'
import type { Table } from '../cluster/store/table.ts'
import { isRemovedHost, isRemovedMember } from '../scheduler/host-removal.ts'
import { getRecord } from '../scheduler/records/define-record.ts'
import { hostCodec, hostSpecCodec } from '../scheduler/records/kinds.ts'
import { createStateDecoder } from '../scheduler/records/state-reader.ts'
import { isOldHost } from '../spec/versions/version-floor.ts'

type PeerFilterOptions = {
  self: string
  table: Pick<Table, 'records' | 'get'>
  catalog: Pick<Catalog, 'snapshot'>
  /** The member has the id of a host that is another machine. */
  isOutranked?(member: Member): boolean
  /** Whether this host still waits for the first records from a peer. */
  isSyncing(): boolean
}

export const createPeerFilter = ({
  self,
  table,
  catalog,
  isSyncing,
  isOutranked,
}: PeerFilterOptions): PeerFilter => {
  const decodeState = createStateDecoder()
  // Not the scheduler's view: a removal and the secrets set after it may arrive in one response.
  const readHostSpecs = () =>
    decodeState(table.records().filter(({ key }) => key.startsWith(hostSpecCodec.prefix)))
  /** A node that has replaced the old one has another id. */
  const isOldMember = (id: string, host = ''): boolean => {
    const record = getRecord(table, hostCodec, host)
    return record?.member === id && isOldHost(record)
  }

  return {
    sources: (tableName, members) => {
      const state = readHostSpecs()
      // Plain nodes would serve the other tables to a removed host, so it asks the hosts first.
      if (isRemovedHost(state, self) || (tableName !== STATE_TABLE && isSyncing())) return []
      return members.filter(
        (member) =>
          !isRemovedMember(state, { id: member.id, host: member.tags[STATE_TABLE] }) &&
          !isOldMember(member.id, member.tags[STATE_TABLE]) &&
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
      if (isOldMember(id, host)) return { kind: 'old' }
      const hasRemovals = [...state.hostSpecs.values()].some(({ removed }) => removed)
      return { kind: isForHosts && hasRemovals && host === undefined ? 'unidentified' : 'member' }
    },
  }
}
