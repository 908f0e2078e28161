import * as v from 'valibot'
import { readonlyArray } from '../../lib/json-schemas.ts'

/** The variables that had a value at `up`, so that a later one can miss them. Never their values. */
export const VariableNamesSchema = readonlyArray(
  v.object({
    name: v.string(),
    /** The file that has set it, from the project's folder. */
    env_file: v.optional(v.string()),
  }),
)

export type VariableNames = v.InferOutput<typeof VariableNamesSchema>
