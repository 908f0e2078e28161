import { boolean, filePath } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  readFields,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'

/** An entry of `env_file`. */
export type EnvFileEntry = { path: string; required: boolean }

const fields: FieldSpecs<EnvFileEntry> = {
  path: { shape: filePath, meaning: 'The file.', required: true },
  required: { shape: boolean, meaning: 'false: the file may be absent.' },
}

const advice = { format: 'a value in single quotes stays as it is written' }

/** A path, or Compose's long form. */
export const envFile: ValueParser<EnvFileEntry> = shortOrLong(
  {
    ...filePath,
    read: (value) => {
      const path = filePath.read(value)
      return path === undefined ? undefined : { path, required: true }
    },
  },
  {
    expected: filePath.expected,
    schema: fieldsSchema(fields),
    read: (value) => {
      const { path, required = true } = readFields<EnvFileEntry>(value, fields, { advice }) ?? {}
      return path === undefined ? undefined : { path, required }
    },
  },
)
