import * as v from 'valibot'
import { IntegerSchema } from '../../lib/json-schemas.ts'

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

export const isTableEntry = (value: unknown): value is TableEntry => v.is(TableEntrySchema, value)

/** Last writer wins. Every node ends with the same entry, in whatever order it receives them. */
export const supersedes = (next: TableEntry, current: TableEntry | undefined): boolean =>
  !current || next.epoch > current.epoch || (next.epoch === current.epoch && next.by < current.by)
