// A run that is retried has no outcome, and without a limit on its retries it may never get one.
import { withLastLine } from '../../lib/strings.ts'
import { hasCode, lastReason } from '../../spec/task/reason-code.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { currentReport, type Slot } from '../slots.ts'

const TOLERATED_FAILURES = 2

/** The last failure of a run that is in progress and keeps failing. */
export const explainFailingRun = (
  run: { state: string } | undefined,
  status: TaskStatus | undefined,
): string | undefined =>
  run?.state === 'running' && status?.last_reason !== undefined && keepsFailing(status)
    ? withLastLine(status.last_reason, status.last_lines)
    : undefined

export const explainFailingSlot = (slot: Slot | undefined): string | undefined =>
  slot && explainFailingRun(slot.run, currentReport(slot)?.status)

/** `crash_loop` would miss a job that works for ten minutes before each failure. */
const keepsFailing = (status: TaskStatus): boolean => {
  const { state, restarts } = status
  // A start that the engine refuses does not count as a restart.
  if (state === 'backoff' && !hasCode(lastReason(status), 'exit')) return true
  const isBetweenTries = state === 'backoff' || state === 'starting'
  return restarts + Number(isBetweenTries) > TOLERATED_FAILURES
}
