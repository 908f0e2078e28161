import type { Write } from '../evidence/writes.ts'
import type { Period } from './requests.ts'
import { findRepeated, formatTime } from './violation.ts'

/** `rows` must have been read after the last of `writes` was answered. */
export const findLostRows = (
  writes: readonly Write[],
  rows: readonly string[],
  accepted: readonly Period[] = [],
): string[] => {
  const stored = new Set(rows)
  return writes
    .filter(({ row, error }) => error === undefined && !stored.has(row))
    .filter(({ at, end }) => !accepted.some(({ from, to }) => end >= from && at <= to))
    .map(({ row, host, end }) => `${row}, acknowledged to ${host} at ${formatTime(end)}, is gone`)
}

/** No client repeats a request, so a second row means that something on the way did. */
export const findDoubledRows = (rows: readonly string[]): string[] =>
  findRepeated(rows).map((row) => `${row} was written more than once`)
