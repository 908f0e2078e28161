import { describeError } from '../../../lib/errors.ts'
import { pause } from '../../../lib/time.ts'
import type { BackupGap, BackupIndex } from '../backup-catalog.ts'
import { ResticError } from './restic.ts'
import type { WorkerContext } from './worker-context.ts'

/** Long enough for the hosts to notice that one of them has died. */
const RETRY_AFTER_MS = 15_000

export type Found = Pick<BackupIndex, 'parts' | 'missing'>

/**
 * Tries at least twice, and for `patienceMs` after the first failure. Throws if there is nothing to
 * blame, so that no failure can pass for a complete backup.
 */
export const tryAgain = async (
  attempt: () => Promise<Found>,
  toGaps: (reason: string) => BackupGap[],
  { err, signal }: Pick<WorkerContext, 'err' | 'signal'>,
  patienceMs = 0,
): Promise<Found> => {
  for (let deadline: number | undefined; ; await pause(RETRY_AFTER_MS, signal))
    try {
      return await attempt()
    } catch (error) {
      if (error instanceof ResticError || signal.aborted) throw error
      if (deadline !== undefined && Date.now() >= deadline) {
        const missing = toGaps(describeError(error))
        if (missing.length === 0) throw error
        return { parts: [], missing }
      }
      deadline ??= Date.now() + patienceMs
      err.line(`${describeError(error)}; trying again`)
    }
}
