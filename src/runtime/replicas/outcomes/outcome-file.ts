import { readStateFile, salvageEntries, writeStateFile } from '../../../lib/state-file.ts'
import { type Outcome, OutcomeSchema } from './outcome.ts'

/** By replica key. */
export const readOutcomes = async (path: string): Promise<Map<string, Outcome>> => {
  const { content = {} } = await readStateFile(path, salvageEntries(OutcomeSchema))
  return new Map(Object.entries(content))
}

/** The file is on disk when this resolves, because a power cut must not run a job again. */
export const saveOutcomes = (path: string, outcomes: ReadonlyMap<string, Outcome>): Promise<void> =>
  writeStateFile(path, Object.fromEntries(outcomes))
