import type { SerfLogLine } from '../../drivers/serf/log-line.ts'

/** Serf logs whole seconds and no time zone. It runs in UTC, whatever the container's zone is. */
const SECOND_MS = 1_000

/**
 * Detects lines of Serf's log from before `since` (unix ms), which Serf replays to a new listener.
 * After the first new line, no line counts as replayed.
 */
export const createReplayedLineFilter = (since: number) => {
  let isReplaying = true
  return ({ at }: Pick<SerfLogLine, 'at'>): boolean => {
    if (!isReplaying || at === undefined) return false
    isReplaying = Date.parse(`${at} UTC`) < since - SECOND_MS
    return isReplaying
  }
}
