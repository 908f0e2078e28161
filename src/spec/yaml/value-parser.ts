// Combinators for parsing YAML values. Each parser validates a value, reports mistakes with their
// position, and carries its JSON Schema, so that validation, serfnode.schema.json and the reference
// page all come from one declaration.

import { isMap, isSeq } from 'yaml'
import { quoteValue } from './sanitize.ts'
import { suggest } from './suggest.ts'
import { findTypoInMap } from './typos.ts'
import {
  isNull,
  listItems,
  mapEntries,
  report,
  reportInvalid,
  scalarText,
  type YamlValue,
} from './yaml-value.ts'

export type YamlJsonSchema = Readonly<Record<string, unknown>>

/**
 * `read` returns the parsed value, or reports a problem and returns undefined. `expected` describes
 * valid values in messages, and `schema` describes them to editors.
 */
export type ValueParser<T> = {
  expected: string
  schema: YamlJsonSchema
  read: (value: YamlValue) => T | undefined
}

/** Explains why a string is rejected, where `expected` alone would not help. */
export class Hint {
  readonly text: string
  readonly expected: string | undefined

  constructor(text: string, expected?: string) {
    this.text = text
    this.expected = expected
  }
}

/**
 * A parser of scalars. `parse` returns the value, or a Hint or undefined if the text is invalid.
 */
export const scalar = <T>(options: {
  expected: string
  parse: (text: string) => T | Hint | undefined
  schema?: YamlJsonSchema
  secret?: boolean | ((text: string) => boolean)
}): ValueParser<T> => {
  const { expected, parse, schema = { type: 'string' }, secret = false } = options
  return {
    expected,
    schema,
    read: (value) => {
      const text = scalarText(value)
      if (text === undefined) return reportInvalid(value, expected)
      const result = text.includes('\0') ? undefined : parse(text)
      if (result === undefined) return reportInvalid(value, expected, { secret })
      if (!(result instanceof Hint)) return result
      return reportInvalid(value, result.expected ?? expected, { hint: result.text, secret })
    },
  }
}

/** A list of items. With `allowSingle`, one scalar item may be written without the list. */
export const listOf = <T>(
  item: ValueParser<T>,
  options: { allowSingle?: boolean } = {},
): ValueParser<T[]> => {
  const list = { type: 'array', items: item.schema }
  const expected = options.allowSingle ? `${item.expected}, or a list of them` : 'a list'
  return {
    expected,
    schema: options.allowSingle ? { anyOf: [item.schema, list] } : list,
    read: (value) => {
      if (isNull(value)) return []
      const isSingle = options.allowSingle && !isSeq(value.node) && !isMap(value.node)
      const items = isSingle ? [value] : listItems(value)
      if (items === undefined) return reportInvalid(value, expected)
      return items.map(item.read).filter((result) => result !== undefined)
    },
  }
}

/** A parsed value with the YAML it came from, so that later checks can report its position. */
export type Located<T> = { parsed: T; at: YamlValue }

export const located = <T>(parser: ValueParser<T>): ValueParser<Located<T>> => ({
  ...parser,
  read: (value) => {
    const parsed = parser.read(value)
    return parsed === undefined ? undefined : { parsed, at: value }
  },
})

/** Accepts Compose's short syntax (a scalar) and long syntax (a map). */
export const shortOrLong = <T>(short: ValueParser<T>, long: ValueParser<T>): ValueParser<T> => ({
  expected: short.expected,
  schema: { anyOf: [short.schema, long.schema] },
  read: (value) => (isMap(value.node) ? long : short).read(value),
})

export type FieldSpec<T> = { parser: ValueParser<T>; description: string; required?: boolean }
export type FieldSpecs<R> = { readonly [K in keyof R]-?: FieldSpec<Exclude<R[K], undefined>> }

type ReadFieldsOptions = {
  /** By unknown key: what to write instead. For keys that users know from other formats. */
  hints?: Readonly<Record<string, string>>
  /** Whether keys that start with `x-` are ignored. */
  extensions?: boolean
}

/**
 * Parses the known keys of a map and reports the others. A key without a value counts as absent.
 * Returns undefined if the value is not a map or a required key is missing.
 */
export const readFields = <R extends object>(
  value: YamlValue,
  fields: FieldSpecs<R>,
  { hints = {}, extensions = false }: ReadFieldsOptions = {},
): Partial<R> | undefined => {
  const entries = mapEntries(value)
  const names = Object.keys(fields)
  if (entries === undefined) {
    return reportInvalid(value, `a map with ${summarizeKeys(names)}`, {
      hint: findTypoInMap(scalarText(value) ?? '', names),
    })
  }
  const results = new Map<string, unknown>()
  let shownHints = ''
  for (const { key, at, value: fieldValue } of entries) {
    if (Object.hasOwn(fields, key)) {
      const result = isNull(fieldValue) ? undefined : fields[key as keyof R].parser.read(fieldValue)
      if (result !== undefined) results.set(key, result)
    } else if (!extensions || !key.startsWith('x-')) {
      const hint = Object.hasOwn(hints, key) ? `; ${hints[key]}` : suggest(key, names)
      report(at, `unknown key ${quoteValue(key)}${hint}`)
      shownHints += hint
    }
  }
  const missing = names.find(
    (name) => fields[name as keyof R].required && isKeyMissing(entries, name),
  )
  if (missing !== undefined) {
    // A misspelling such as `imge` has already been reported.
    if (shownHints.includes(`"${missing}"`)) return undefined
    return report(value, `no "${missing}", expected ${fields[missing as keyof R].parser.expected}`)
  }
  return Object.fromEntries(results) as Partial<R>
}

export const fieldsSchema = (fields: FieldSpecs<object>, extensions = false): YamlJsonSchema => {
  const entries = Object.entries(fields) as [string, FieldSpec<unknown>][]
  const required = entries.filter(([, field]) => field.required).map(([name]) => name)
  return {
    type: 'object',
    properties: Object.fromEntries(
      entries.map(([name, { parser, description }]) => [name, { description, ...parser.schema }]),
    ),
    ...(required.length > 0 ? { required } : {}),
    ...(extensions ? { patternProperties: { '^x-': {} } } : {}),
    additionalProperties: false,
  }
}

const isKeyMissing = (entries: { key: string; value: YamlValue }[], name: string): boolean =>
  !entries.some(({ key, value }) => key === name && !isNull(value))

const summarizeKeys = (names: string[]): string =>
  names.length > 4
    ? `keys such as ${names.slice(0, 3).join(', ')}`
    : [names.slice(0, -1).join(', '), names.at(-1)].filter(Boolean).join(' and ')
