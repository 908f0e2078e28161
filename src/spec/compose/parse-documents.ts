import { isMap, isScalar, isSeq, Scalar } from 'yaml'
import type { Diagnostics } from '../yaml/config-error.ts'
import { parseYamlDocuments } from '../yaml/parse-yaml.ts'
import { isNull, listItems, mapEntries, type YamlValue } from '../yaml/yaml-value.ts'
import type { ComposeValue, KeyPath } from './compose-value.ts'

/** Where something was written. */
export type SourceLocation = { file: string; line?: number; column?: number }
/** By path, its parts joined by a line's end, which no key has. */
export type LocationMap = Map<string, SourceLocation>

export const locationKey = (path: KeyPath): string => path.join('\n')

export type ComposeDocument = {
  tree: ComposeValue
  places: LocationMap
  /** What a file below it says here counts no more: `!reset` and `!override`. */
  dropped: readonly KeyPath[]
}

const RESET = '!reset'
const OVERRIDE = '!override'

/** Reads the documents of a YAML file as Compose does; undefined when it was reported why not. */
export const parseDocuments = (
  file: string,
  text: string,
  findings: Pick<Diagnostics, 'problem' | 'warning'>,
): ComposeDocument[] | undefined =>
  parseYamlDocuments({
    file,
    text,
    tags: [RESET, OVERRIDE],
    report: findings.problem,
    warn: findings.warning,
  })?.map((root) => treeOf(root, file))

const treeOf = (root: YamlValue, file: string): ComposeDocument => {
  const places: LocationMap = new Map()
  const dropped: KeyPath[] = []

  const read = (value: YamlValue, path: KeyPath): ComposeValue | undefined => {
    const { node, near, source } = value
    const { range } = (node ?? near ?? {}) as { range?: readonly [number, number, number] }
    places.set(locationKey(path), { file, ...(range && source.positionAt(range[0])) })
    const { tag } = (node ?? {}) as { tag?: string }
    if (tag === RESET || tag === OVERRIDE) dropped.push(path)
    if (tag === RESET) return undefined
    if (isNull(value)) return null
    if (isSeq(node)) {
      return (listItems(value) ?? []).map((item, at) => read(item, [...path, `${at}`]) ?? null)
    }
    if (isMap(node)) {
      return Object.fromEntries(
        (mapEntries(value) ?? []).flatMap(({ key, value: below }) => {
          const tree = read(below, [...path, key])
          return tree === undefined ? [] : [[key, tree]]
        }),
      )
    }
    return isScalar(node) ? plain(node) : null
  }
  return { tree: read(root, []) ?? null, places, dropped }
}

/** Numbers as Compose's library for YAML reads them: `0440` is octal, and `1_000` has no other meaning. */
const plain = ({ value, source = '', type }: Scalar): ComposeValue => {
  if (type === Scalar.PLAIN) {
    if (/^[-+]?0[0-7]+$/.test(source)) return Number.parseInt(source, 8)
    if (/^[-+]?\d[\d_]*$/.test(source)) return Number(source.replaceAll('_', ''))
  }
  return ['string', 'number', 'boolean'].includes(typeof value)
    ? (value as ComposeValue)
    : String(value)
}
