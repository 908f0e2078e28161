import { type Alias, isAlias, isMap, isScalar, isSeq, type Node, Scalar } from 'yaml'
import type { ConfigProblem } from './config-error.ts'
import { maskValue, quoteValue } from './sanitize.ts'
import { findTypo } from './typos.ts'

export type YamlPosition = { line?: number; column?: number }

/** State shared by all values of one YAML text. */
export type YamlSource = {
  file: string
  /** The original text; empty if the value did not come from YAML. */
  text: string
  positionAt: (offset: number) => YamlPosition
  report: (problem: ConfigProblem) => void
  warn: (problem: ConfigProblem) => void
  aliases: Map<Alias, Node>
  /** How many more values may be read; limits alias expansion. */
  budget: { left: number }
}

/**
 * A YAML node and its path for messages, such as `children.web.ports[0]`. `near` supplies the
 * position of a value that is omitted, as in `{ image }`.
 */
export type YamlValue = { node: unknown; near?: unknown; path: string; source: YamlSource }

export type YamlEntry = { key: string; at: YamlValue; value: YamlValue }

/** Wraps a string that did not come from YAML, such as the value of an environment variable. */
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
    positionAt: () => ({}),
    report,
    warn,
    aliases: new Map(),
    budget: { left: 10_000 },
  },
})

/** Reports a problem at the position of `value`. */
export const report = (value: YamlValue, message: string): undefined => {
  value.source.report(toProblem(value, message))
}

export const warn = (value: YamlValue, message: string): void =>
  value.source.warn(toProblem(value, message))

/** Reports `found "maybe", expected true or false`. With `secret`, the value is masked. */
export const reportInvalid = (
  value: YamlValue,
  expected: string,
  {
    hint,
    secret = false,
  }: { hint?: string | undefined; secret?: boolean | ((text: string) => boolean) } = {},
): undefined => {
  const text = scalarText(value)
  const isMasked = text !== undefined && (typeof secret === 'function' ? secret(text) : secret)
  const found = isMasked ? maskValue(text) : describeValue(value)
  const isPlain = isScalar(value.node) && value.node.type === Scalar.PLAIN
  const explanation = hint ?? (text === undefined ? undefined : findTypo(text, isPlain))
  report(value, `found ${found}, expected ${expected}${explanation ? `; ${explanation}` : ''}`)
}

const resolveAlias = (value: YamlValue): YamlValue => {
  const target = isAlias(value.node) ? value.source.aliases.get(value.node) : undefined
  return target === undefined ? value : { ...value, node: target }
}

export const isNull = ({ node }: YamlValue): boolean =>
  node === null || node === undefined || (isScalar(node) && node.value === null)

/** A scalar as it was written, so `1.10` stays `1.10`. Undefined for null, lists and maps. */
export const scalarText = ({ node }: YamlValue): string | undefined => {
  if (!isScalar(node) || node.value === null) return undefined
  return typeof node.value === 'string' ? node.value : (node.source ?? String(node.value))
}

/** The items of a list with aliases resolved, or undefined if the value is not a list. */
export const listItems = (value: YamlValue): YamlValue[] | undefined => {
  if (!isSeq(value.node)) return undefined
  if (!spendBudget(value, value.node.items.length)) return []
  return value.node.items.map((node, index) =>
    resolveAlias({ node, path: `${value.path}[${index}]`, source: value.source }),
  )
}

/** The entries of a map in order, with `<<` merged in, or undefined if the value is not a map. */
export const mapEntries = (
  value: YamlValue,
  ancestors: readonly unknown[] = [],
): YamlEntry[] | undefined => {
  const { node, path, source } = value
  if (!isMap(node)) return undefined
  if (ancestors.includes(node)) {
    report(value, 'the alias refers to the map that contains it')
    return []
  }
  if (!spendBudget(value, node.items.length)) return []
  const entries = new Map<string, YamlEntry>()
  const merged: YamlEntry[] = []
  for (const pair of node.items) {
    const at = { node: pair.key, path, source }
    const key = scalarText(at)
    if (key === undefined) {
      reportInvalid(at, 'a plain key')
    } else if (key === '<<') {
      merged.push(...entriesToMerge({ node: pair.value, path, source }, [...ancestors, node]))
    } else {
      const entryValue = { node: pair.value, near: pair.key, path: joinPath(path, key), source }
      entries.set(key, { key, at, value: resolveAlias(entryValue) })
    }
  }
  for (const entry of merged) if (!entries.has(entry.key)) entries.set(entry.key, entry)
  return [...entries.values()]
}

const entriesToMerge = (raw: YamlValue, ancestors: readonly unknown[]): YamlEntry[] => {
  const value = resolveAlias(raw)
  const maps = listItems(value) ?? [value]
  return maps.flatMap((map) => {
    const entries = mapEntries(map, ancestors)
    if (entries === undefined) reportInvalid(map, 'a map, or an alias of one, to merge')
    return entries ?? []
  })
}

export const joinPath = (path: string, key: string): string => {
  const short = key.length > 64 ? `${key.slice(0, 64)}...` : key
  return path === '' ? short : `${path}.${short}`
}

const toProblem = ({ node, near, path, source }: YamlValue, message: string): ConfigProblem => {
  const { range } = (node ?? near ?? {}) as { range?: [number, number, number] | null }
  const position = range ? source.positionAt(range[0]) : {}
  return { file: source.file, ...position, message: path === '' ? message : `${path}: ${message}` }
}

const spendBudget = ({ source }: YamlValue, count: number): boolean => {
  const wasWithinBudget = source.budget.left >= 0
  source.budget.left -= count + 1
  if (source.budget.left >= 0) return true
  if (wasWithinBudget) {
    const message = 'too many values once aliases are expanded; use fewer aliases'
    source.report({ file: source.file, message })
  }
  return false
}

const describeValue = (value: YamlValue): string => {
  if (isSeq(value.node)) return 'a list'
  if (isMap(value.node)) return 'a map'
  const text = scalarText(value)
  if (text === undefined) return 'nothing'
  const { value: plain } = value.node as Scalar
  return typeof plain === 'string' || text.length > 40 ? quoteValue(text) : text
}
