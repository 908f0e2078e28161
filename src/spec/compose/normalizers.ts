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

/** What else a form needs to know. */
export type NormalizeContext = {
  /** Makes a path of the host absolute. */
  resolve(path: string): string
  lookup: VariableLookup
  report(path: KeyPath, message: string): undefined
}

/** Brings a value into the one form that Compose has for it; undefined: it is not there. */
export type Normalizer = (
  tree: ComposeValue,
  path: KeyPath,
  around: NormalizeContext,
) => ComposeValue | undefined

export const string: Normalizer = (tree, path, { report }) => {
  if (typeof tree === 'object' && tree !== null) return report(path, 'expected a text')
  return asString(tree) || undefined
}

export const boolean: Normalizer = (tree, path, { report }) => {
  const found = FLAGS.get(asString(tree).toLowerCase())
  return found ?? report(path, `found "${asString(tree)}", expected true or false`)
}

const FLAGS = new Map([
  ...['true', 'yes', 'y', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'n', 'off', '0'].map((word) => [word, false] as const),
])

/** As `flag`; false is the same as nothing. */
export const trueOrOmitted: Normalizer = (...all) => boolean(...all) || undefined

export const number: Normalizer = (tree, path, { report }) => {
  const found = Number(asString(tree))
  if (asString(tree) === '' || !Number.isFinite(found)) {
    return report(path, `found "${asString(tree)}", expected a number`)
  }
  return found
}

export const bytes: Normalizer = (tree, path, { report }) => {
  const found = parseBytes(asString(tree))
  if (found === undefined)
    return report(path, `found "${asString(tree)}", expected a size such as 64m`)
  return `${found}`
}

export const duration: Normalizer = (tree, path, { report }) => {
  const found = parseDurationNs(asString(tree))
  if (found === undefined)
    return report(path, `found "${asString(tree)}", expected a time such as 30s`)
  return formatGoDuration(found)
}

/** A list of texts, of which none is there twice; one alone will do. */
export const stringList: Normalizer = (tree) => {
  const all = [...new Set(asList(tree).map(asString))]
  return all.length > 0 ? all : undefined
}

/** Words, or a text that is cut into words. */
export const commandLine: Normalizer = (tree, path, { report }) => {
  if (tree === null) return null
  if (isList(tree)) return tree.map(asString)
  const found = splitCommand(asString(tree))
  return Array.isArray(found) ? found : report(path, found.text)
}

/** `a=b` and maps as a map; what has no value is null. */
export const toKeyValues = (tree: ComposeValue): Record<string, string | null> =>
  Object.fromEntries(
    toSequence(tree).map((one) => {
      const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(asString(one)) ?? []
      return [name, value ?? null]
    }),
  )

/** As `pairs`; what has no value is empty. */
export const labels: Normalizer = (tree) => {
  const all = Object.entries(toKeyValues(tree)).map(([name, value]) => [name, value ?? ''] as const)
  return all.length > 0 ? Object.fromEntries(all) : undefined
}

export const mapping =
  (fields: Record<string, Normalizer>): Normalizer =>
  (tree, path, around) => {
    if (tree === null) return undefined
    if (!isMapping(tree)) return around.report(path, 'expected a map')
    return normalizeFields(tree, fields, path, around)
  }

/** Each key by its form; one that has none is reported, unless it begins with `x-`. */
export const normalizeFields = (
  tree: ComposeMapping,
  fields: Record<string, Normalizer>,
  path: KeyPath,
  around: NormalizeContext,
): ComposeMapping =>
  Object.fromEntries(
    asEntries(tree).flatMap(([key, value]) => {
      const form = Object.hasOwn(fields, key) ? fields[key] : undefined
      const below = [...path, key]
      if (!form)
        return key.startsWith('x-')
          ? []
          : (around.report(below, unknownKeyMessage(key, Object.keys(fields))) ?? [])
      const found = form(value, below, around)
      return found === undefined ? [] : [[key, found]]
    }),
  )

export const unknownKeyMessage = (key: string, known: readonly string[]): string =>
  `Compose has no such key${suggest(key, known)}`

export const unchanged: Normalizer = (tree) => tree

export const listOf =
  (form: Normalizer): Normalizer =>
  (tree, path, around) => {
    const all = asList(tree).flatMap((one, at) => form(one, [...path, `${at}`], around) ?? [])
    return all.length > 0 ? all : undefined
  }
