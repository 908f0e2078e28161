import { isMap, isScalar, isSeq, Scalar } from 'yaml'
import type { Diagnostics } from '../yaml/config-error.ts'
import { parseYamlDocuments } from '../yaml/parse-yaml.ts'
import { isNull, listItems, mapEntries, type YamlValue } from '../yaml/yaml-value.ts'
import type { ComposeValue, KeyPath } from './compose-value.ts'

type SourceLocation = { file: string; line?: number; column?: number }
/** Locations by key path. The parts of a path are joined by a newline, which no key contains. */
export type LocationMap = Map<string, SourceLocation>

export const locationKey = (path: KeyPath): string => path.join('\n')

export type ComposeDocument = {
  tree: ComposeValue
  locations: LocationMap
  /** Paths tagged `!reset` or `!override`, whose values from earlier files are discarded. */
  resetPaths: readonly KeyPath[]
}

const RESET = '!reset'
const OVERRIDE = '!override'

/** Parses the documents of a Compose file. Returns undefined after reporting a problem. */
export const parseDocuments = (
  file: string,
  text: string,
  diagnostics: Pick<Diagnostics, 'problem' | 'warning'>,
): ComposeDocument[] | undefined =>
  parseYamlDocuments({
    file,
    text,
    tags: [RESET, OVERRIDE],
    report: diagnostics.problem,
    warn: diagnostics.warning,
  })?.map((root) => toDocument(root, file))

const toDocument = (root: YamlValue, file: string): ComposeDocument => {
  const locations: LocationMap = new Map()
  const resetPaths: KeyPath[] = []

  const convert = (value: YamlValue, path: KeyPath): ComposeValue | undefined => {
    const { node, near, source } = value
    const { range } = (node ?? near ?? {}) as { range?: readonly [number, number, number] }
    locations.set(locationKey(path), { file, ...(range && source.positionAt(range[0])) })
    const { tag } = (node ?? {}) as { tag?: string }
    if (tag === RESET || tag === OVERRIDE) resetPaths.push(path)
    if (tag === RESET) return undefined
    if (isNull(value)) return null
    if (isSeq(node)) {
      return (listItems(value) ?? []).map(
        (item, index) => convert(item, [...path, `${index}`]) ?? null,
      )
    }
    if (isMap(node)) {
      return Object.fromEntries(
        (mapEntries(value) ?? []).flatMap(({ key, value: entryValue }) => {
          const tree = convert(entryValue, [...path, key])
          return tree === undefined ? [] : [[key, tree]]
        }),
      )
    }
    return isScalar(node) ? scalarValue(node) : null
  }
  return { tree: convert(root, []) ?? null, locations, resetPaths }
}

/**
 * Reads numbers as Compose's YAML library does: `0440` is octal, and underscores in `1_000` are
 * ignored.
 */
const scalarValue = ({ value, source = '', type }: Scalar): ComposeValue => {
  if (type === Scalar.PLAIN) {
    if (/^[-+]?0[0-7]+$/.test(source)) return Number.parseInt(source, 8)
    if (/^[-+]?\d[\d_]*$/.test(source)) return Number(source.replaceAll('_', ''))
  }
  return ['string', 'number', 'boolean'].includes(typeof value)
    ? (value as ComposeValue)
    : String(value)
}
