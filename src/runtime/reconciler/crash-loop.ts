// When a task is in a crash loop. The backoff forgets a crash after seconds, so that a restart is
// quick; this also notices a program that dies every few minutes. Pure.
import type { ObservedContainer } from '../observed-container.ts'

/** Crashes without a recovery between them. */
export type CrashStreak = {
  count: number
  /** In Unix ms. */
  lastExitAt: number
  /** How long the last two runs lasted. */
  runsMs: readonly number[]
}

const CRASH_LOOP_COUNT = 3
/** A run has recovered once it has lasted this many times as long as those that crashed. */
const RECOVERY_FACTOR = 3
const MIN_RECOVERY_MS = 30_000
const MAX_RECOVERY_MS = 600_000

/** Each exit counts once. */
export const recordCrash = (
  streak: CrashStreak | undefined,
  { startedAt, finishedAt }: Pick<ObservedContainer, 'startedAt' | 'finishedAt'>,
): CrashStreak => {
  if (streak?.lastExitAt === finishedAt) return streak
  const runMs = finishedAt - startedAt
  const ongoing = streak && runMs < recoveryMs(streak) ? streak : { count: 0, runsMs: [] }
  return {
    count: ongoing.count + 1,
    lastExitAt: finishedAt,
    runsMs: [...ongoing.runsMs.slice(-1), runMs],
  }
}

export const isCrashLoop = ({ count }: CrashStreak): boolean => count >= CRASH_LOOP_COUNT

/** How long a run has to last to end the streak. */
export const recoveryMs = ({ runsMs }: CrashStreak): number =>
  Math.min(MAX_RECOVERY_MS, Math.max(MIN_RECOVERY_MS, RECOVERY_FACTOR * Math.max(...runsMs)))
