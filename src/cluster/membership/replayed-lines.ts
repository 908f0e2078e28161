import type { SerfLogLine } from '../../drivers/serf/log-line.ts'

/** Serf's times have no milliseconds, and no time zone: it runs in UTC, whatever the container's is. */
const SECOND_MS = 1_000

/**
 * Finds the lines of Serf's log that are from before `since` (unix ms): a new listener first gets the
 * last lines that were written. After the first new line no other counts as old.
 */
export const createReplayedLineFilter = (since: number) => {
  let isOld = true
  return ({ at }: Pick<SerfLogLine, 'at'>): boolean => {
    if (!isOld || at === undefined) return false
    isOld = Date.parse(`${at} UTC`) < since - SECOND_MS
    return isOld
  }
}
