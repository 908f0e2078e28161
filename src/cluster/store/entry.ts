import { hasFields, isText } from '../../lib/is.ts'

/** One record. Without a `value` it says that the key was removed. Unknown fields are kept and passed on. */
export type TableEntry = {
  key: string
  /** Unix ms of the writer, and always above that of the record which it has written over. */
  epoch: number
  by: string
  value?: unknown
}

/** Whether `next` takes the place of `known`. Every node finds the same, in whatever order it hears them. */
export const supersedes = (next: TableEntry, known: TableEntry | undefined): boolean =>
  !known || next.epoch > known.epoch || (next.epoch === known.epoch && next.by < known.by)

/** Far above any clock, with room for the writes that follow. */
const MOST_EPOCH = 2 ** 50

export const isTableEntry = hasFields({
  key: isText,
  by: isText,
  epoch: (value) => Number.isInteger(value) && Number(value) < MOST_EPOCH,
}) as (value: unknown) => value is TableEntry
