// Parsers of the plain values of a Compose file. Like all parsers of this folder, they return the
// canonical form of the model. They read the text of a scalar, so a number or a boolean may come
// from a variable.

import { isMap } from 'yaml'
import { keyValues } from '../../container/key-values.ts'
import { setOf, text } from '../../keys/value-parsers.ts'
import { DURATION, formatGoDuration } from '../../units.ts'
import { fieldsOf, recordOf, transform } from '../../yaml/combinators.ts'
import {
  type FieldSpecs,
  Hint,
  listOf,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../../yaml/value-parser.ts'
import { isNull, scalarText } from '../../yaml/yaml-value.ts'
import type { ComposeDuration, ComposeVariables, StringMap } from '../model.ts'
import { parseDurationNs } from '../units.ts'

type Parsers<T> = { readonly [K in keyof T]-?: ValueParser<Exclude<T[K], undefined>> }

type StructOptions<T> = {
  required?: readonly (keyof T)[]
  /** The keys whose value means something even if it is `false`, `[]` or `{}`. */
  keepsEmpty?: readonly (keyof T)[]
  /** By unknown key: what to write instead. */
  hints?: Readonly<Record<string, string>>
}

/** A map with these keys. Keys with an empty value are dropped. */
export const struct = <T extends object>(
  parsers: Parsers<T>,
  { required = [], keepsEmpty = [], hints }: StructOptions<T> = {},
): ValueParser<T> => {
  const fields = Object.entries(parsers).map(([name, parser]) => [
    name,
    { parser, description: '', required: required.includes(name as keyof T) },
  ])
  return transform(fieldsOf(Object.fromEntries(fields) as FieldSpecs<T>, hints), (parsed) =>
    dropEmpty(parsed, [...required, ...keepsEmpty]),
  )
}

export const dropEmpty = <T extends object>(values: T, kept: readonly (keyof T)[]): T =>
  Object.fromEntries(
    Object.entries(values).filter(
      ([key, value]) => kept.includes(key as keyof T) || !isEmpty(value),
    ),
  ) as T

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object'
    ? Object.keys(value ?? {}).length === 0
    : value === '' || value === false

/** An empty string, as from an unset variable, counts as no value. */
export const unlessBlank = <T>(parser: ValueParser<T>): ValueParser<T> => ({
  ...parser,
  schema: { anyOf: [parser.schema, { type: 'string', pattern: '^$' }] },
  read: (value) => (scalarText(value) === '' ? undefined : parser.read(value)),
})

/** Checks a string with a parser of serfnode.yml, but keeps its spelling, as Compose does. */
export const asWritten = (parser: ValueParser<string>): ValueParser<string> =>
  unlessBlank(transform(parser, (_, at) => scalarText(at)))

export const orNull = <T>(parser: ValueParser<T>): ValueParser<T | null> => ({
  ...parser,
  read: (value) => (isNull(value) ? null : parser.read(value)),
})

/** Of two items with the same key the later one wins, as when files are merged. */
export const uniqueBy = <T>(list: ValueParser<T[]>, key: (item: T) => string): ValueParser<T[]> =>
  transform(list, (items) => [...new Map(items.map((item) => [key(item), item])).values()])

export const strings: ValueParser<string[]> = setOf(unlessBlank(text))

export const number: ValueParser<number> = scalar({
  expected: 'a number such as 0.5',
  parse: (digits) => (/^(\d+\.?\d*|\.\d+)$/.test(digits) ? Number(digits) : undefined),
})

export const duration: ValueParser<ComposeDuration> = scalar({
  expected: 'a duration such as 30s',
  schema: { type: 'string', pattern: DURATION.source },
  parse: (period) => {
    const ns = parseDurationNs(period)
    if (ns !== undefined) return formatGoDuration(Math.round(ns))
    return /^\d+$/.test(period) ? new Hint(`add the unit: ${period}s`) : undefined
  },
})

/** A map, or a list of `NAME=value`. The order ends up in the service's version. */
export const variables: ValueParser<ComposeVariables> = transform(
  keyValues('a map, or a list of NAME=value', () => undefined),
  (entries, { node }) => {
    const line = ({ name, value }: (typeof entries)[number]): string =>
      value === undefined ? name : `${name}=${value}`
    const ordered = isMap(node) ? entries.toSorted((a, b) => (line(a) < line(b) ? -1 : 1)) : entries
    const named = ordered.filter(({ name }) => name !== '')
    return Object.fromEntries(named.map(({ name, value }) => [name, value ?? null]))
  },
)

/** Like `variables`, but a name without a value gets an empty string. */
export const labels: ValueParser<StringMap> = transform(variables, (values) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value ?? ''])),
)

/** A map of names with options, or a list of names that each get `defaults`. */
export const namesOrMap = <T>(
  options: ValueParser<T>,
  defaults: T,
): ValueParser<Record<string, T>> =>
  shortOrLong(
    transform(listOf(text), (names) => Object.fromEntries(names.map((name) => [name, defaults]))),
    recordOf('a list of names, or a map', options),
  )
