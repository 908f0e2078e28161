import * as v from 'valibot'
import { readFileIfExists, writeDurable } from '../../../lib/files.ts'
import { type Outcome, OutcomeSchema } from './outcome.ts'

/** By replica key. An unreadable file or entry counts as absent. */
export const readOutcomes = async (path: string): Promise<Map<string, Outcome>> => {
  const text = await readFileIfExists(path)
  const { success, output } = v.safeParse(FileSchema, text)
  const entries = success ? Object.entries(output) : []
  return new Map(
    entries.flatMap(([key, entry]) => (v.is(OutcomeSchema, entry) ? [[key, entry]] : [])),
  )
}

const FileSchema = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.unknown()))

/** The file is on disk when this resolves, because a power cut must not run a job again. */
export const saveOutcomes = (path: string, outcomes: ReadonlyMap<string, Outcome>): Promise<void> =>
  writeDurable(path, `${JSON.stringify(Object.fromEntries(outcomes))}\n`, 0o600)
