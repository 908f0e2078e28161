import type { TableEntry } from './entry.ts'

/** A node that is offline for longer may bring back keys that were removed meanwhile. */
export const RETENTION_MS = 90 * 24 * 3_600_000

/** Which entries with a value are not kept for ever. Every node must come to the same answers. */
export type Retention = {
  /** The value says only that the record was removed. */
  isTombstone(entry: TableEntry): boolean
  /** The record matters only for a while after it was written. */
  isTransient(entry: TableEntry): boolean
}

export const KEEP_VALUES: Retention = { isTombstone: () => false, isTransient: () => false }

export const isTombstone = (entry: TableEntry, retention: Retention): boolean =>
  entry.value === undefined || retention.isTombstone(entry)

/** `clock` is in Unix ms. */
export const isExpired = (entry: TableEntry, retention: Retention, clock: number): boolean =>
  entry.epoch <= clock - RETENTION_MS &&
  (isTombstone(entry, retention) || retention.isTransient(entry))
