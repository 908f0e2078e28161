import { readStateFile, salvageEntries, writeStateFile } from '../../../lib/state-file.ts'
import type { ReplicaReport } from '../replica-report.ts'
import { type Outcome, OutcomeSchema } from './outcome.ts'
import { recoverOutcomes } from './recover-outcomes.ts'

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
