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
 * What a value must look like. `read` gives the value, or reports what is wrong at its place and
 * gives undefined; `schema` says the same to an editor.
 */
export type ValueParser<T> = {
  expected: string
  schema: YamlJsonSchema
  read: (value: YamlValue) => T | undefined
}

/** Why a text is refused, when `expected` alone would not help. */
export class Hint {
  readonly text: string
  readonly expected: string | undefined

  constructor(text: string, expected?: string) {
    this.text = text
    this.expected = expected
  }
}

/** A scalar, understood by `parse`: its value, an Advice, or undefined when it is malformed. */
export const scalar = <T>(options: {
  expected: string
  parse: (text: string) => T | Hint | undefined
  schema?: YamlJsonSchema
  secret?: boolean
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
      return reportInvalid(value, result.expected ?? expected, { advice: result.text, secret })
    },
  }
}

/** A list of items; with `orOne` a single item may stand without a list. */
export const listOf = <T>(
  item: ValueParser<T>,
  options: { orOne?: boolean } = {},
): ValueParser<T[]> => {
  const list = { type: 'array', items: item.schema }
  const expected = options.orOne ? `${item.expected}, or a list of such` : 'a list'
  return {
    expected,
    schema: options.orOne ? { anyOf: [item.schema, list] } : list,
    read: (value) => {
      if (isNull(value)) return []
      const alone = options.orOne && !isSeq(value.node) && !isMap(value.node)
      const items = alone ? [value] : listItems(value)
      if (items === undefined) return reportInvalid(value, expected)
      return items.map(item.read).filter((each) => each !== undefined)
    },
  }
}

/** Keeps the value beside what was read, for checks that need more than the value itself. */
export type Located<T> = { is: T; at: YamlValue }

export const located = <T>(shape: ValueParser<T>): ValueParser<Located<T>> => ({
  ...shape,
  read: (value) => {
    const is = shape.read(value)
    return is === undefined ? undefined : { is, at: value }
  },
})

/** A short spelling as a scalar, a long one as a map. */
export const shortOrLong = <T>(short: ValueParser<T>, long: ValueParser<T>): ValueParser<T> => ({
  expected: short.expected,
  schema: { anyOf: [short.schema, long.schema] },
  read: (value) => (isMap(value.node) ? long : short).read(value),
})

export type FieldSpec<T> = { shape: ValueParser<T>; meaning: string; required?: boolean }
export type FieldSpecs<R> = { readonly [K in keyof R]-?: FieldSpec<Exclude<R[K], undefined>> }

export type ReadFieldsOptions = {
  /** What to do instead, for keys that people know from elsewhere. */
  advice?: Readonly<Record<string, string>>
  /** Whether keys beginning with `x-` are passed over. */
  extensions?: boolean
}

/**
 * The known keys of a map; a key without a value counts as absent. Undefined when it is no map or
 * a required key is missing.
 */
export const readFields = <R extends object>(
  value: YamlValue,
  fields: FieldSpecs<R>,
  { advice = {}, extensions = false }: ReadFieldsOptions = {},
): Partial<R> | undefined => {
  const entries = mapEntries(value)
  const names = Object.keys(fields)
  if (entries === undefined) {
    return reportInvalid(value, `a map with ${oneOf(names)}`, {
      advice: findTypoInMap(scalarText(value) ?? '', names),
    })
  }
  const read = new Map<string, unknown>()
  let hinted = ''
  for (const { key, at: place, value: below } of entries) {
    if (Object.hasOwn(fields, key)) {
      const result = isNull(below) ? undefined : fields[key as keyof R].shape.read(below)
      if (result !== undefined) read.set(key, result)
    } else if (!extensions || !key.startsWith('x-')) {
      const hint = Object.hasOwn(advice, key) ? `; ${advice[key]}` : suggest(key, names)
      report(place, `unknown key ${quoteValue(key)}${hint}`)
      hinted += hint
    }
  }
  const missing = names.find((name) => fields[name as keyof R].required && lacks(entries, name))
  if (missing !== undefined) {
    // `imge` was reported already.
    if (hinted.includes(`"${missing}"`)) return undefined
    return report(value, `no "${missing}", expected ${fields[missing as keyof R].shape.expected}`)
  }
  return Object.fromEntries(read) as Partial<R>
}

export const fieldsSchema = (fields: FieldSpecs<object>, extensions = false): YamlJsonSchema => {
  const all = Object.entries(fields) as [string, FieldSpec<unknown>][]
  const required = all.filter(([, field]) => field.required).map(([name]) => name)
  return {
    type: 'object',
    properties: Object.fromEntries(
      all.map(([name, { shape, meaning }]) => [name, { description: meaning, ...shape.schema }]),
    ),
    ...(required.length > 0 ? { required } : {}),
    ...(extensions ? { patternProperties: { '^x-': {} } } : {}),
    additionalProperties: false,
  }
}

const lacks = (entries: { key: string; value: YamlValue }[], name: string): boolean =>
  !entries.some(({ key, value }) => key === name && !isNull(value))

const oneOf = (names: string[]): string =>
  names.length > 4
    ? `keys such as ${names.slice(0, 3).join(', ')}`
    : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
