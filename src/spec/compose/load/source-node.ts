// While files are merged, every value keeps the place where it was written, so that a problem found
// in the result points into the right file.

import type { ComposeValue, KeyPath } from '../compose-value.ts'
import type { VariableState } from '../interpolate.ts'

export type SourceLocation = { file: string; line?: number; column?: number }

type SourceEntry = readonly [key: string, node: SourceNode]

export type SourceNode = {
  readonly at: SourceLocation
  /** Where its key is, if it is an entry of a map. */
  readonly keyAt?: SourceLocation
  /** The variables that were looked up for it. */
  readonly variables?: ReadonlyMap<string, VariableState>
  readonly value: null | string | number | boolean | SourceNode[] | Map<string, SourceNode>
}

export const isMapNode = (node: SourceNode | undefined): boolean => node?.value instanceof Map

export const isListNode = (node: SourceNode | undefined): boolean => Array.isArray(node?.value)

export const entriesOf = (node: SourceNode | undefined): SourceEntry[] =>
  node?.value instanceof Map ? [...node.value] : []

/** The items of a list. A single value is a list of one, and null is an empty list. */
export const itemsOf = (node: SourceNode | undefined): SourceNode[] => {
  if (node === undefined || node.value === null) return []
  return Array.isArray(node.value) ? node.value : [node]
}

/** A scalar as a string; anything else becomes an empty string. */
export const textOf = (node: SourceNode | undefined): string =>
  node === undefined || typeof node.value === 'object' ? '' : String(node.value)

export const childOf = (node: SourceNode | undefined, key: string): SourceNode | undefined => {
  if (Array.isArray(node?.value)) return node.value[Number(key)]
  return node?.value instanceof Map ? node.value.get(key) : undefined
}

export const withValue = (node: SourceNode, value: SourceNode['value']): SourceNode => ({
  ...node,
  value,
})

export const withEntries = (node: SourceNode, entries: readonly SourceEntry[]): SourceNode =>
  withValue(node, new Map(entries))

export const withChild = (node: SourceNode, key: string, child: SourceNode): SourceNode =>
  withEntries(node, [...entriesOf(node), [key, child]])

/** Returns a copy without the value at `path`. */
export const withoutPath = (node: SourceNode, [key, ...rest]: KeyPath): SourceNode => {
  const child = key !== undefined && isMapNode(node) ? childOf(node, key) : undefined
  if (key === undefined || child === undefined) return node
  if (rest.length > 0) return withChild(node, key, withoutPath(child, rest))
  return withEntries(
    node,
    entriesOf(node).filter(([other]) => other !== key),
  )
}

/** Returns a copy in which `change` has replaced each entry of a map, or each item of a list. */
export const mapChildren = (
  node: SourceNode,
  change: (child: SourceNode, key: string) => SourceNode,
): SourceNode => {
  if (Array.isArray(node.value))
    return withValue(
      node,
      node.value.map((item, index) => change(item, `${index}`)),
    )
  if (!isMapNode(node)) return node
  return withEntries(
    node,
    entriesOf(node).map(([key, child]) => [key, change(child, key)]),
  )
}

/** Replaces the nodes at a path such as `services.*.build`, in which `*` is any key or index. */
export const updateAt = (
  node: SourceNode,
  pattern: string,
  change: (node: SourceNode) => SourceNode,
): SourceNode => {
  if (pattern === '') return change(node)
  const [part = '', ...rest] = pattern.split('.')
  if (part !== '*' && isMapNode(node) && !childOf(node, part)) return node
  const below = rest.join('.')
  return mapChildren(node, (child, key) =>
    part === '*' || part === key ? updateAt(child, below, change) : child,
  )
}

/** Where the value at `path`, or its key, was written; or else its nearest ancestor. */
export const locate = (
  node: SourceNode,
  [key, ...rest]: KeyPath,
  part: 'key' | 'value' = 'value',
): SourceLocation => {
  if (key === undefined) return (part === 'key' && node.keyAt) || node.at
  const child = childOf(node, key)
  return child ? locate(child, rest, part) : node.at
}

export const toComposeValue = ({ value }: SourceNode): ComposeValue => {
  if (Array.isArray(value)) return value.map(toComposeValue)
  if (!(value instanceof Map)) return value
  return Object.fromEntries([...value].map(([key, child]) => [key, toComposeValue(child)]))
}
