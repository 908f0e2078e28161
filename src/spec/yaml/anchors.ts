import {
  type Alias,
  type Document,
  isMap,
  isPair,
  isScalar,
  type Node,
  visit,
  type YAMLMap,
} from 'yaml'
import { quoteValue } from './sanitize.ts'
import { needsQuotes } from './syntax-errors.ts'
import { hasUnicodeSpaceAtEdge, NO_BREAK_SPACE } from './typos.ts'
import { report, warn, type YamlValue } from './yaml-value.ts'

/**
 * One walk over the document: finds the node of every alias and any key that is there twice.
 * The library does both in quadratic time. False when something was reported.
 */
export const indexAliases = (document: Document.Parsed, root: YamlValue): boolean => {
  const { source } = root
  const anchors = new Map<string, Node>()
  let good = true
  const wrong = (node: Node, message: string) => {
    good = false
    report({ node, path: root.path, source }, message)
  }
  visit(document, {
    Alias: (_, node: Alias, above) => {
      const target = anchors.get(node.source)
      if (target !== undefined) source.aliases.set(node, target)
      else if (isText(node, above)) wrong(node, needsQuotes('*'))
      else wrong(node, `found *${node.source}, but no anchor &${node.source}`)
    },
    Value: (_, node) => {
      if (node.anchor !== undefined) anchors.set(node.anchor, node)
      if (isMap(node)) {
        for (const { key } of node.items) {
          if (isScalar(key) && hasUnicodeSpaceAtEdge(String(key.value)))
            wrong(key as Node, NO_BREAK_SPACE)
        }
        for (const { key, first } of twice(node)) {
          const line = source.place(first.range![0]).line
          const where = line === undefined ? '' : ` (first on line ${line})`
          wrong(key, `key ${quoteValue(String(key.value))} is here twice${where}; keep one`)
        }
      }
    },
  })
  const used = new Set(source.aliases.values())
  for (const node of anchors.values()) {
    if (isScalar(node) && !used.has(node)) warn({ node, path: root.path, source }, UNUSED)
  }
  return good
}

const UNUSED =
  '& starts a YAML anchor here, and nothing uses it; put it in quotes if it is the value'

/** Whether it is a text that happens to begin with `*`, perhaps a password. */
const isText = ({ source }: Alias, above: readonly unknown[]): boolean => {
  const keys = above.filter(isPair).map(({ key }) => String(key))
  return (
    !/^[\w-]+$/.test(source) || (keys.at(-1) !== '<<' && keys.slice(0, -1).includes('environment'))
  )
}

type Key = Node & { value: unknown }

const twice = (map: YAMLMap): { key: Key; first: Key }[] => {
  const seen = new Map<string, Key>()
  const found = []
  for (const { key } of map.items) {
    if (!isScalar(key) || key.value === '<<') continue
    const first = seen.get(String(key.value))
    if (first === undefined) seen.set(String(key.value), key)
    else found.push({ key, first })
  }
  return found
}
