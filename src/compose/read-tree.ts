import { isMap, isScalar, isSeq, Scalar } from 'yaml'
import type { Findings } from '../config/config-error.ts'
import { parseYamls } from '../config/parse-yaml.ts'
import { entriesOf, isNothing, itemsOf, type Value } from '../config/yaml-value.ts'
import type { Path, Tree } from './tree.ts'

/** Where something was written. */
export type Place = { file: string; line?: number; column?: number }
/** By path, its parts joined by a line's end, which no key has. */
export type Places = Map<string, Place>

export const keyOf = (path: Path): string => path.join('\n')

export type ReadTree = {
  tree: Tree
  places: Places
  /** What a file below it says here counts no more: `!reset` and `!override`. */
  dropped: readonly Path[]
}

const RESET = '!reset'
const OVERRIDE = '!override'

/** Reads the documents of a YAML file as Compose does; undefined when it was reported why not. */
export const readTrees = (
  file: string,
  text: string,
  findings: Pick<Findings, 'problem' | 'warning'>,
): ReadTree[] | undefined =>
  parseYamls({
    file,
    text,
    tags: [RESET, OVERRIDE],
    report: findings.problem,
    warn: findings.warning,
  })?.map((root) => treeOf(root, file))

const treeOf = (root: Value, file: string): ReadTree => {
  const places: Places = new Map()
  const dropped: Path[] = []

  const read = (value: Value, path: Path): Tree | undefined => {
    const { node, near, source } = value
    const { range } = (node ?? near ?? {}) as { range?: readonly [number, number, number] }
    places.set(keyOf(path), { file, ...(range && source.place(range[0])) })
    const { tag } = (node ?? {}) as { tag?: string }
    if (tag === RESET || tag === OVERRIDE) dropped.push(path)
    if (tag === RESET) return undefined
    if (isNothing(value)) return null
    if (isSeq(node)) {
      return (itemsOf(value) ?? []).map((item, at) => read(item, [...path, `${at}`]) ?? null)
    }
    if (isMap(node)) {
      return Object.fromEntries(
        (entriesOf(value) ?? []).flatMap(({ key, value: below }) => {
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
const plain = ({ value, source = '', type }: Scalar): Tree => {
  if (type === Scalar.PLAIN) {
    if (/^[-+]?0[0-7]+$/.test(source)) return Number.parseInt(source, 8)
    if (/^[-+]?\d[\d_]*$/.test(source)) return Number(source.replaceAll('_', ''))
  }
  return ['string', 'number', 'boolean'].includes(typeof value) ? (value as Tree) : String(value)
}
