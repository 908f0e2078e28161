import { readFile } from 'node:fs/promises'
import * as v from 'valibot'
import { parseJsonAs } from '../../lib/json-schemas.ts'

const ConfigSchema = v.object({ psFormat: v.optional(v.string()) })

/** The default of `ps --format` in a config.json of the Docker CLI. */
export const readPsFormat = async (file: string): Promise<string | undefined> => {
  // The Docker CLI also lists containers if it cannot read the file.
  const text = await readFile(file, 'utf8').catch(() => '')
  return parseJsonAs(ConfigSchema, text.replace(/^\uFEFF/, ''))?.psFormat || undefined
}
