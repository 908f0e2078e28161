import { describeError } from '../../lib/errors.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import type { HandlerReport } from './types.ts'

type WriteReportsOptions = {
  report(): HandlerReport[]
  /** Resolves when there is a handler. Until then the reports cannot change. */
  whenUsed: Promise<void>
  log: Logger
  signal: AbortSignal
}

const INTERVAL_MS = 1_000

/**
 * Writes the reports to a file whenever they change, at most once a second, until the signal
 * aborts.
 */
export const writeReports = async (
  path: string,
  { report, whenUsed, log, signal }: WriteReportsOptions,
): Promise<void> => {
  let written: string | undefined
  let hasWarned = false
  const idle = Promise.race([whenUsed, untilAborted(signal)])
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
    if (written !== undefined) await idle
    await pause(INTERVAL_MS, signal)
  }
}
