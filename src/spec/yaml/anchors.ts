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
 * Resolves every alias and reports duplicate keys in a single pass; the `yaml` library needs
 * quadratic time for both. Returns false if a problem was reported.
 */
export const indexAliases = (document: Document.Parsed, root: YamlValue): boolean => {
  const { source } = root
  const anchors = new Map<string, Node>()
  let isValid = true
  const fail = (node: Node, message: string) => {
    isValid = false
    report({ node, path: root.path, source }, message)
  }
  visit(document, {
    Alias: (_, node: Alias, ancestors) => {
      const target = anchors.get(node.source)
      if (target !== undefined) source.aliases.set(node, target)
      else if (looksLikeString(node, ancestors)) fail(node, needsQuotes('*'))
      else fail(node, `found *${node.source}, but no anchor &${node.source}`)
    },
    Value: (_, node) => {
      if (node.anchor !== undefined) anchors.set(node.anchor, node)
      if (isMap(node)) {
        for (const { key } of node.items) {
          if (isScalar(key) && hasUnicodeSpaceAtEdge(String(key.value)))
            fail(key as Node, NO_BREAK_SPACE)
        }
        for (const { key, first } of findDuplicateKeys(node)) {
          const line = source.positionAt(first.range![0]).line
          const where = line === undefined ? '' : ` (first on line ${line})`
          fail(key, `key ${quoteValue(String(key.value))} is defined twice${where}; keep one`)
        }
      }
    },
  })
  const used = new Set(source.aliases.values())
  for (const node of anchors.values()) {
    if (isScalar(node) && !used.has(node)) warn({ node, path: root.path, source }, UNUSED_ANCHOR)
  }
  return isValid
}

const UNUSED_ANCHOR =
  '& starts a YAML anchor here, and nothing uses it; put it in quotes if it is the value'

/** Whether an unresolved alias is probably a string that starts with `*`, such as a password. */
const looksLikeString = ({ source }: Alias, ancestors: readonly unknown[]): boolean => {
  const keys = ancestors.filter(isPair).map(({ key }) => String(key))
  return (
    !/^[\w-]+$/.test(source) || (keys.at(-1) !== '<<' && keys.slice(0, -1).includes('environment'))
  )
}

type KeyNode = Node & { value: unknown }

const findDuplicateKeys = (map: YAMLMap): { key: KeyNode; first: KeyNode }[] => {
  const seen = new Map<string, KeyNode>()
  const duplicates = []
  for (const { key } of map.items) {
    if (!isScalar(key) || key.value === '<<') continue
    const first = seen.get(String(key.value))
    if (first === undefined) seen.set(String(key.value), key)
    else duplicates.push({ key, first })
  }
  return duplicates
}
