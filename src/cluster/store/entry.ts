import * as v from 'valibot'
import { IntegerSchema, isJsonObject } from '../../lib/json-schemas.ts'
import { type Salvage, STATE_FORMAT } from '../../lib/state-file.ts'

/** Far above any clock, with room for the writes that follow. */
const MAX_EPOCH = 2 ** 50

const TableEntrySchema = v.object({
  key: v.string(),
  /** The writer's clock in Unix ms, raised above the epoch of the entry that it overwrote. */
  epoch: v.pipe(IntegerSchema, v.ltValue(MAX_EPOCH)),
  /** The writer's id. */
  by: v.string(),
  /** Absent in a tombstone, which says that the key was removed. */
  value: v.optional(v.unknown()),
})

/** One record, as it is saved and replicated. Unknown fields are kept and passed on. */
export type TableEntry = v.InferOutput<typeof TableEntrySchema>

/** A table's file, or a segment of its tombstones. Older releases save no `by`, the writer's id. */
export type StoredTable = { format: number; by?: unknown; records: TableEntry[] }

/** Picks the entries that may be used. `isIntact` is false if others were not even entries. */
export type EntryFilter = (entries: TableEntry[], isIntact: boolean) => TableEntry[]

export const isTableEntry = (value: unknown): value is TableEntry => v.is(TableEntrySchema, value)

/** Last writer wins. Every node ends with the same entry, in whatever order it receives them. */
export const supersedes = (next: TableEntry, current: TableEntry | undefined): boolean =>
  !current || next.epoch > current.epoch || (next.epoch === current.epoch && next.by < current.by)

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
