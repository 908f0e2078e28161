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
  path: { parser: filePath, description: 'The path of the file.', required: true },
  required: { parser: boolean, description: 'If false, the file does not have to exist.' },
}

const hints = { format: 'a value in single quotes stays as it is written' }

/** A path, or Compose's long syntax. */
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
      const { path, required = true } = readFields<EnvFileEntry>(value, fields, { hints }) ?? {}
      return path === undefined ? undefined : { path, required }
    },
  },
)
