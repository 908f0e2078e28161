import { isJsonObject } from '../../lib/json-schemas.ts'
import { type Salvage, STATE_FORMAT } from '../../lib/state-file.ts'
import { isTableEntry, type TableEntry } from './entry.ts'

/** A table's file, or a segment of its tombstones. Older releases save no `by`, the writer's id. */
export type StoredTable = { format: number; by?: unknown; records: TableEntry[] }

/** Picks the entries that may be used. `isIntact` is false if others were not even entries. */
export type EntryFilter = (entries: TableEntry[], isIntact: boolean) => TableEntry[]

export const salvageRecords =
  (filter: EntryFilter = (entries) => entries): Salvage<StoredTable> =>
  (json) => {
    if (!isJsonObject(json) || json['format'] !== STATE_FORMAT) return undefined
    const all = json['records']
    if (!Array.isArray(all)) return undefined
    const entries = all.filter(isTableEntry)
    const records = filter(entries, entries.length === all.length)
    return (records.length === all.length ? json : { ...json, records }) as StoredTable
  }
