import * as v from 'valibot'
import { readFileIfExists } from '../../lib/files.ts'

const ConfigSchema = v.object({ psFormat: v.optional(v.string()) })

/** The default of `ps --format` in a config.json of the Docker CLI. */
export const readPsFormat = async (file: string): Promise<string | undefined> => {
  try {
    const text = (await readFileIfExists(file)) ?? '{}'
    return v.parse(ConfigSchema, JSON.parse(text.replace(/^\uFEFF/, ''))).psFormat || undefined
  } catch {
    // The Docker CLI also lists containers if it cannot read the file.
    return undefined
  }
}
