// The ledger: the service serves every acknowledged row, unless its host was lost while it ran, and the
// user accepted that loss by `max_loss` or by a `promote` that succeeded.
import type { DataEvent, HostLoss } from '../evidence/data-events.ts'
import type { Write } from '../evidence/writes.ts'
import { findRepeated, formatTime } from './violation.ts'

/**
 * `served` must have been read from the running database after the last of `writes` was answered. What other
 * volumes hold does not count. `events` are in the order in which they happened.
 */
export const findLostRows = (
  writes: readonly Write[],
  served: readonly string[],
  events: readonly DataEvent[] = [],
): string[] => {
  const [rows, accepted] = [new Set(served), listAcceptedLosses(events)]
  return writes
    .filter(({ row, error }) => error === undefined && !rows.has(row))
    .filter(({ at, end }) => !accepted.some(({ from, to }) => end >= from && at <= to))
    .map(({ row, host, end }) => `${row}, acknowledged to ${host} at ${formatTime(end)}, is gone`)
}

/** The periods whose rows may be missing. None reaches back past a copy that was confirmed before the loss. */
const listAcceptedLosses = (events: readonly DataEvent[]) =>
  events.flatMap((event, index) => {
    if (event.type !== 'loss' || !event.wasRunning) return []
    const copies = events.slice(0, index).flatMap((each) => (each.type === 'copy' ? each.at : []))
    const from = Math.max(findAcceptedSince(event, events.slice(index + 1)), ...copies)
    return { from, to: event.servedUntil }
  })

const findAcceptedSince = ({ at, maxLossMs }: HostLoss, later: readonly DataEvent[]): number => {
  if (later.find(({ type }) => type !== 'copy')?.type === 'promotion') return 0
  return maxLossMs === undefined ? Number.POSITIVE_INFINITY : at - maxLossMs
}

/** No client repeats a request, so a second row means that something on the way did. */
export const findDoubledRows = (rows: readonly string[]): string[] =>
  findRepeated(rows).map((row) => `${row} was written more than once`)
