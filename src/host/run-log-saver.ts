import type { TableEntry } from '../cluster/store/entry.ts'
import type { PersistedTable } from '../cluster/store/table-file.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { pause } from '../lib/time.ts'
import { runLogCodec } from '../scheduler/records/kinds.ts'

type RunLogSaverOptions = {
  table: Pick<PersistedTable, 'get' | 'save'>
  /** The answer may have changed. */
  wake(): void
  log: Logger
  signal: AbortSignal
}

const RETRY_MS = 5_000

/**
 * Returns a function that tells whether a run log is on disk, and saves it if it is not. A job
 * starts only then, so that a power cut cannot make the host forget that it did.
 */
export const createRunLogSaver = ({ table, wake, log, signal }: RunLogSaverOptions) => {
  const states = new WeakMap<TableEntry, 'saving' | 'saved'>()

  const save = async (entry: TableEntry): Promise<void> => {
    states.set(entry, 'saving')
    try {
      await table.save()
      states.set(entry, 'saved')
    } catch (error) {
      log.warn({ error: describeError(error) }, 'could not record the run of a job; retrying')
      await pause(RETRY_MS, signal)
      states.delete(entry)
    }
    wake()
  }

  return (logKey: string): boolean => {
    const entry = table.get(runLogCodec.key(logKey))
    if (entry && !states.has(entry)) void save(entry)
    return entry !== undefined && states.get(entry) === 'saved'
  }
}
