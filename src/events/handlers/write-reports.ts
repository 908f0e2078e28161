import { describeError } from '../../lib/errors.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { HandlerReport } from './types.ts'

const INTERVAL_MS = 1_000

/**
 * Writes the reports to a file whenever they change, at most once a second, until the signal
 * aborts.
 */
export const writeReports = async (
  path: string,
  { report, log, signal }: { report: () => HandlerReport[]; log: Logger; signal: AbortSignal },
): Promise<void> => {
  let written: string | undefined
  let hasWarned = false
  while (!signal.aborted) {
    const text = `${JSON.stringify(report())}\n`
    if (text !== written) {
      try {
        await writeAtomic(path, text, 0o600)
        written = text
        hasWarned = false
      } catch (error) {
        // Retry in a second: a full disk must not stop the handlers.
        if (!hasWarned)
          log.warn(
            { path, error: describeError(error) },
            'could not write the state of the handlers',
          )
        hasWarned = true
      }
    }
    await pause(INTERVAL_MS, signal)
  }
}
