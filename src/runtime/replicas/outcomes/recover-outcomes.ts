import { isFinalState } from '../../../spec/task/status.ts'
import type { ReplicaReport } from '../replica-report.ts'
import type { Outcome } from './outcome.ts'

/** Rebuilds lost outcomes from the reports in the host's record. The run of a job has its own log. */
export const recoverOutcomes = (
  reports: ReadonlyMap<string, ReplicaReport>,
): Map<string, Outcome> =>
  new Map(
    [...reports].flatMap(([key, { version, status, run }]) => {
      const { state, last_reason: reason = '', exit_code: exitCode, removed } = status
      const since = Date.parse(status.since)
      if (!isFinalState(state) || run !== undefined || !(since >= 0)) return []
      const outcome: Outcome = {
        state,
        version,
        taskId: '',
        since,
        reason,
        ...(exitCode !== undefined && { exitCode }),
        // Any start after its end is a user's.
        startedAt: since,
        volumes: [],
        ...(removed && { isRemoved: true }),
      }
      return [[key, outcome] as const]
    }),
  )
