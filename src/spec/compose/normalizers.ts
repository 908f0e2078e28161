// Compose allows several spellings for most values. A normalizer converts one value to the
// canonical form that `docker compose config` prints, so that the rest of the code handles one form
// only.

import { splitCommand } from '../container/command.ts'
import { formatGoDuration } from '../units.ts'
import { suggest } from '../yaml/suggest.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isList,
  isMapping,
  type KeyPath,
} from './compose-value.ts'
import type { VariableLookup } from './interpolate.ts'
import { toSequence } from './merge.ts'
import { parseBytes, parseDurationNs } from './units.ts'

export type NormalizeContext = {
  /** Makes a host path absolute. */
  resolve(path: string): string
  lookup: VariableLookup
  report(path: KeyPath, message: string): undefined
}

/** Returns the canonical form of a value, or undefined to omit the key. */
export type Normalizer = (
  input: ComposeValue,
  path: KeyPath,
  context: NormalizeContext,
) => ComposeValue | undefined

export const string: Normalizer = (input, path, { report }) => {
  if (typeof input === 'object' && input !== null) return report(path, 'expected a string')
  return asString(input) || undefined
}

export const boolean: Normalizer = (input, path, { report }) => {
  const result = BOOLEANS.get(asString(input).toLowerCase())
  return result ?? report(path, `found "${asString(input)}", expected true or false`)
}

const BOOLEANS = new Map([
  ...['true', 'yes', 'y', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'n', 'off', '0'].map((word) => [word, false] as const),
])

/** Like `boolean`, but omits the key if it is false. */
export const trueOrOmitted: Normalizer = (...args) => boolean(...args) || undefined

export const number: Normalizer = (input, path, { report }) => {
  const result = Number(asString(input))
  if (asString(input) === '' || !Number.isFinite(result)) {
    return report(path, `found "${asString(input)}", expected a number`)
  }
  return result
}

export const bytes: Normalizer = (input, path, { report }) => {
  const result = parseBytes(asString(input))
  if (result === undefined)
    return report(path, `found "${asString(input)}", expected a size such as 64m`)
  return `${result}`
}

export const duration: Normalizer = (input, path, { report }) => {
  const result = parseDurationNs(asString(input))
  if (result === undefined)
    return report(path, `found "${asString(input)}", expected a duration such as 30s`)
  return formatGoDuration(result)
}

/** A list of strings without duplicates. A single string is accepted too. */
export const stringList: Normalizer = (input) => {
  const items = [...new Set(asList(input).map(asString))]
  return items.length > 0 ? items : undefined
}

/** A list of words, or a string that is split into words. */
export const commandLine: Normalizer = (input, path, { report }) => {
  if (input === null) return null
  if (isList(input)) return input.map(asString)
  const result = splitCommand(asString(input))
  return Array.isArray(result) ? result : report(path, result.text)
}

/** Converts a list of `a=b`, or a map, to a map. A name without a value maps to null. */
export const toKeyValues = (input: ComposeValue): Record<string, string | null> =>
  Object.fromEntries(
    toSequence(input).map((item) => {
      const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(asString(item)) ?? []
      return [name, value ?? null]
    }),
  )

/** Like `toKeyValues`, but a name without a value maps to an empty string. */
export const labels: Normalizer = (input) => {
  const items = Object.entries(toKeyValues(input)).map(
    ([name, value]) => [name, value ?? ''] as const,
  )
  return items.length > 0 ? Object.fromEntries(items) : undefined
}

export const mapping =
  (fields: Record<string, Normalizer>): Normalizer =>
  (input, path, context) => {
    if (input === null) return undefined
    if (!isMapping(input)) return context.report(path, 'expected a map')
    return normalizeFields(input, fields, path, context)
  }

/** Normalizes each key of a map. Unknown keys are reported, unless they start with `x-`. */
export const normalizeFields = (
  input: ComposeMapping,
  fields: Record<string, Normalizer>,
  path: KeyPath,
  context: NormalizeContext,
): ComposeMapping =>
  Object.fromEntries(
    asEntries(input).flatMap(([key, value]) => {
      const normalize = Object.hasOwn(fields, key) ? fields[key] : undefined
      const fieldPath = [...path, key]
      if (!normalize)
        return key.startsWith('x-')
          ? []
          : (context.report(fieldPath, unknownKeyMessage(key, Object.keys(fields))) ?? [])
      const result = normalize(value, fieldPath, context)
      return result === undefined ? [] : [[key, result]]
    }),
  )

export const unknownKeyMessage = (key: string, known: readonly string[]): string =>
  `Compose has no such key${suggest(key, known)}`

export const unchanged: Normalizer = (input) => input

export const listOf =
  (normalize: Normalizer): Normalizer =>
  (input, path, context) => {
    const items = asList(input).flatMap(
      (item, index) => normalize(item, [...path, `${index}`], context) ?? [],
    )
    return items.length > 0 ? items : undefined
  }
