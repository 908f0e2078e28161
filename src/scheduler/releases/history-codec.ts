// Converts between the history of a service and its records.
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { memoizeByKey } from '../../lib/memoize.ts'
import { putRecord } from '../records/define-record.ts'
import { keptSpecCodec, releaseCodec } from '../records/kinds.ts'
import {
  type KeptSpec,
  type Release,
  type ReleaseRecord,
  type ServiceHistory,
  splitHistoryName,
} from './release.ts'

type MutableHistory = { releases: Release[]; specs: Map<string, KeptSpec> }

export const putRelease = (table: Table, serviceKey: string, { id, ...record }: Release): void =>
  putRecord(table, releaseCodec, `${serviceKey}/${id}`, record)

export const deleteRelease = (table: Table, serviceKey: string, { id }: Release): void =>
  putRecord(table, releaseCodec, `${serviceKey}/${id}`, undefined)

/** Undefined deletes it. */
export const putKeptSpec = (
  table: Table,
  serviceKey: string,
  version: string,
  kept: KeptSpec | undefined,
): void => putRecord(table, keptSpecCodec, `${serviceKey}/${version}`, kept)

export const isHistoryEntry = ({ key }: TableEntry): boolean =>
  key.startsWith(releaseCodec.prefix) || key.startsWith(keptSpecCodec.prefix)

/** Takes records by name, and gives histories by service key. */
export const toHistories = (
  releases: ReadonlyMap<string, ReleaseRecord>,
  specs: ReadonlyMap<string, KeptSpec>,
): Map<string, ServiceHistory> => {
  const histories = new Map<string, MutableHistory>()
  const historyOf = (serviceKey: string): MutableHistory => {
    const history = histories.get(serviceKey) ?? { releases: [], specs: new Map() }
    histories.set(serviceKey, history)
    return history
  }
  for (const [name, record] of releases) {
    const { serviceKey, id } = splitHistoryName(name)
    historyOf(serviceKey).releases.push(toRelease(record, id))
  }
  for (const [name, kept] of specs) {
    const { serviceKey, id } = splitHistoryName(name)
    historyOf(serviceKey).specs.set(id, kept)
  }
  for (const history of histories.values()) history.releases.sort(oldestFirst)
  return histories
}

const toRelease = memoizeByKey((record: ReleaseRecord, id: string): Release => ({ ...record, id }))

const oldestFirst = (a: Release, b: Release): number =>
  a.number - b.number || (a.at ?? 0) - (b.at ?? 0) || (a.id < b.id ? -1 : 1)
