import { type Alias, isAlias, isMap, isScalar, isSeq, type Node, Scalar } from 'yaml'
import type { ConfigProblem } from './config-error.ts'
import { maskValue, quoteValue } from './sanitize.ts'
import { findTypo } from './typos.ts'

export type YamlPosition = { line?: number; column?: number }

/** What the values of one text have in common. */
export type YamlSource = {
  file: string
  /** As written; empty when it did not come from YAML. */
  text: string
  place: (offset: number) => YamlPosition
  report: (problem: ConfigProblem) => void
  warn: (problem: ConfigProblem) => void
  aliases: Map<Alias, Node>
  budget: { left: number }
}

/**
 * A node and how a person calls it: `children.web.ports[0]`. `near` gives the place of a value
 * that is not written at all, as in `{ image }`.
 */
export type YamlValue = { node: unknown; near?: unknown; path: string; source: YamlSource }

export type YamlEntry = { key: string; at: YamlValue; value: YamlValue }

/** A text that did not come from YAML, such as a variable's. */
export const stringValue = (
  text: string,
  path: string,
  { report, warn }: Pick<YamlSource, 'report' | 'warn'>,
): YamlValue => ({
  node: new Scalar(text),
  path,
  source: {
    file: 'environment',
    text: '',
    place: () => ({}),
    report,
    warn,
    aliases: new Map(),
    budget: { left: 10_000 },
  },
})

/** Reports `message` at the place of `value`. */
export const report = (value: YamlValue, message: string): undefined => {
  value.source.report(located(value, message))
}

export const warn = (value: YamlValue, message: string): void =>
  value.source.warn(located(value, message))

/** `found "maybe", expected true or false`. With `secret` nothing of the value is shown. */
export const reportInvalid = (
  value: YamlValue,
  expected: string,
  { advice, secret = false }: { advice?: string | undefined; secret?: boolean } = {},
): undefined => {
  const text = scalarText(value)
  const found = secret && text !== undefined ? maskValue(text) : describe(value)
  const isPlain = isScalar(value.node) && value.node.type === Scalar.PLAIN
  const why = advice ?? (text === undefined ? undefined : findTypo(text, isPlain))
  report(value, `found ${found}, expected ${expected}${why ? `; ${why}` : ''}`)
}

/** The value behind an alias, or the value. */
export const resolveAlias = (value: YamlValue): YamlValue => {
  const target = isAlias(value.node) ? value.source.aliases.get(value.node) : undefined
  return target === undefined ? value : { ...value, node: target }
}

export const isNull = ({ node }: YamlValue): boolean =>
  node === null || node === undefined || (isScalar(node) && node.value === null)

/** A scalar as it was written: `1.10` stays `1.10`. Undefined for nothing, lists and maps. */
export const scalarText = ({ node }: YamlValue): string | undefined => {
  if (!isScalar(node) || node.value === null) return undefined
  return typeof node.value === 'string' ? node.value : (node.source ?? String(node.value))
}

/** The items of a list, aliases followed; undefined when it is no list. */
export const listItems = (value: YamlValue): YamlValue[] | undefined => {
  if (!isSeq(value.node)) return undefined
  if (!spend(value, value.node.items.length)) return []
  return value.node.items.map((node, index) =>
    resolveAlias({ node, path: `${value.path}[${index}]`, source: value.source }),
  )
}

/** The entries of a map with `<<` merged in, in order; undefined when it is no map. */
export const mapEntries = (
  value: YamlValue,
  inside: readonly unknown[] = [],
): YamlEntry[] | undefined => {
  const { node, path, source } = value
  if (!isMap(node)) return undefined
  if (inside.includes(node)) {
    report(value, 'the alias refers to the map that it stands in')
    return []
  }
  if (!spend(value, node.items.length)) return []
  const own = new Map<string, YamlEntry>()
  const merged: YamlEntry[] = []
  for (const pair of node.items) {
    const at = { node: pair.key, path, source }
    const key = scalarText(at)
    if (key === undefined) {
      reportInvalid(at, 'a plain key')
    } else if (key === '<<') {
      merged.push(...entriesToMerge({ node: pair.value, path, source }, [...inside, node]))
    } else {
      const below = { node: pair.value, near: pair.key, path: joinPath(path, key), source }
      own.set(key, { key, at, value: resolveAlias(below) })
    }
  }
  for (const entry of merged) if (!own.has(entry.key)) own.set(entry.key, entry)
  return [...own.values()]
}

const entriesToMerge = (written: YamlValue, inside: readonly unknown[]): YamlEntry[] => {
  const value = resolveAlias(written)
  const maps = listItems(value) ?? [value]
  return maps.flatMap((map) => {
    const entries = mapEntries(map, inside)
    if (entries === undefined) reportInvalid(map, 'a map, or an alias of one, to merge')
    return entries ?? []
  })
}

export const joinPath = (path: string, key: string): string => {
  const short = key.length > 64 ? `${key.slice(0, 64)}...` : key
  return path === '' ? short : `${path}.${short}`
}

const located = ({ node, near, path, source }: YamlValue, message: string): ConfigProblem => {
  const { range } = (node ?? near ?? {}) as { range?: [number, number, number] | null }
  const at = range ? source.place(range[0]) : {}
  return { file: source.file, ...at, message: path === '' ? message : `${path}: ${message}` }
}

const spend = ({ source }: YamlValue, values: number): boolean => {
  const enough = source.budget.left >= 0
  source.budget.left -= values + 1
  if (source.budget.left >= 0) return true
  if (enough) {
    const message = 'too many values once aliases are resolved; write fewer'
    source.report({ file: source.file, message })
  }
  return false
}

const describe = (value: YamlValue): string => {
  if (isSeq(value.node)) return 'a list'
  if (isMap(value.node)) return 'a map'
  const text = scalarText(value)
  if (text === undefined) return 'nothing'
  const { value: plain } = value.node as Scalar
  return typeof plain === 'string' || text.length > 40 ? quoteValue(text) : text
}
