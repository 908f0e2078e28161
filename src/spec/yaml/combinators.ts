// Parsers that are built from other parsers.

import {
  type FieldSpecs,
  fieldsSchema,
  readFields,
  scalar,
  type ValueParser,
} from './value-parser.ts'
import { mapEntries, reportInvalid, type YamlValue } from './yaml-value.ts'

/** Converts what `parser` has read. `convert` may report a problem at `at` and return undefined. */
export const transform = <T, R>(
  parser: ValueParser<T>,
  convert: (parsed: T, at: YamlValue) => R | undefined,
): ValueParser<R> => ({
  ...parser,
  read: (value) => {
    const parsed = parser.read(value)
    return parsed === undefined ? undefined : convert(parsed, value)
  },
})

/** A map with these keys, and any that start with `x-`. Undefined if a required one is invalid. */
export const fieldsOf = <T extends object>(
  fields: FieldSpecs<T>,
  hints: Readonly<Record<string, string>> = {},
): ValueParser<T> => ({
  expected: 'a map',
  schema: fieldsSchema(fields, true),
  read: (value) => {
    const parsed = readFields<T>(value, fields, { hints, extensions: true })
    const names = Object.keys(fields) as (keyof T)[]
    const isComplete = names.every((name) => !fields[name].required || parsed?.[name] !== undefined)
    return isComplete ? (parsed as T | undefined) : undefined
  },
})

/** A map whose keys the user chooses. */
export const recordOf = <T>(
  expected: string,
  entry: ValueParser<T>,
  name?: ValueParser<string>,
): ValueParser<Record<string, T>> => ({
  expected,
  schema: {
    type: 'object',
    ...(name && { propertyNames: name.schema }),
    additionalProperties: entry.schema,
  },
  read: (value) => {
    const entries = mapEntries(value)?.flatMap(({ key, at, value: entryValue }) => {
      if (name && name.read(at) === undefined) return []
      const parsed = entry.read(entryValue)
      return parsed === undefined ? [] : [[key, parsed] as const]
    })
    return entries ? Object.fromEntries(entries) : reportInvalid(value, expected)
  },
})

/** A whole number from `min` to `max`. */
export const integer = (min: number, max?: number): ValueParser<number> =>
  scalar({
    expected: `a whole number ${max === undefined ? `of at least ${min}` : `from ${min} to ${max}`}`,
    schema: { type: 'integer', minimum: min, ...(max !== undefined && { maximum: max }) },
    parse: (text) => {
      const number = /^[-+]?\d+$/.test(text) ? Number(text) : Number.NaN
      return number >= min && number <= (max ?? Number.MAX_SAFE_INTEGER) ? number : undefined
    },
  })
