import { readStateFile, salvageEntries, writeStateFile } from '../../../lib/state-file.ts'
import { isFinalState } from '../../../spec/task/status.ts'
import type { ReplicaReport } from '../replica-report.ts'
import { type Outcome, OutcomeSchema } from './outcome.ts'

/** By replica key. What a damaged or missing file lacks is recovered from `reports`. */
export const readOutcomes = async (
  path: string,
  reports: ReadonlyMap<string, ReplicaReport> = new Map(),
): Promise<{ outcomes: Map<string, Outcome>; isRecovered: boolean }> => {
  const { content, isDamaged } = await readStateFile(path, salvageEntries(OutcomeSchema))
  const recovered = content && !isDamaged ? [] : [...recoverOutcomes(reports)]
  return {
    outcomes: new Map([...recovered, ...Object.entries(content ?? {})]),
    isRecovered: recovered.length > 0,
  }
}

/** The file is on disk when this resolves, because a power cut must not run a job again. */
export const saveOutcomes = (path: string, outcomes: ReadonlyMap<string, Outcome>): Promise<void> =>
  writeStateFile(path, Object.fromEntries(outcomes))

/** Rebuilds lost outcomes from the reports in the host's record. The run of a job has its own log. */
const recoverOutcomes = (reports: ReadonlyMap<string, ReplicaReport>): Map<string, Outcome> =>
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
