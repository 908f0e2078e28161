import { parseRouteUrl } from '../../ingress/route-url.ts'
import type { KeyPath } from '../compose-value.ts'
import {
  childOf,
  entriesOf,
  isListNode,
  isMapNode,
  itemsOf,
  type SourceNode,
  textOf,
  withEntries,
  withValue,
} from './source-node.ts'

type Merge = (base: SourceNode, override: SourceNode, path: KeyPath) => SourceNode

/**
 * Merges `override` onto `base` by Compose's rules: maps are merged, lists are appended, and any
 * other value is replaced. `MERGE_RULES` has the exceptions.
 */
export const mergeNodes: Merge = (base, override, path) => {
  const rule = MERGE_RULES.get(path.join('.')) ?? MERGE_RULES.get(toPattern(path))
  if (rule === replace || base.value === null) return override
  if (override.value === null) return base
  return (rule ?? mergeByType)(base, override, path)
}

/**
 * Removes the values that a later file resets from `node`, which is at `path`. An entry can be
 * reset even if it was written in the short syntax.
 */
export const applyResets = (
  node: SourceNode,
  resetPaths: readonly KeyPath[],
  path: KeyPath = [],
): SourceNode => {
  const below = resetPaths.filter(
    (reset) => reset.length > path.length && path.every((key, index) => reset[index] === key),
  )
  const map = LONG_FORMS.get(toPattern(path))?.(node) ?? node
  if (below.length === 0 || !isMapNode(map)) return node
  const isReset = (key: string): boolean =>
    below.some((reset) => reset.length === path.length + 1 && reset.at(-1) === key)
  return withEntries(
    map,
    entriesOf(map)
      .filter(([key]) => !isReset(key))
      .map(([key, child]) => [key, applyResets(child, below, [...path, key])]),
  )
}

const mergeByType: Merge = (base, override, path) => {
  if (isListNode(base) && isListNode(override))
    return withValue(override, [...itemsOf(base), ...itemsOf(override)])
  if (!isMapNode(base) || !isMapNode(override)) return override
  const merged = entriesOf(override).map(([key, child]) => {
    const existing = childOf(base, key)
    return [key, existing ? mergeNodes(existing, child, [...path, key]) : child] as const
  })
  return withEntries(override, [...entriesOf(base), ...merged])
}

/** The path with `*` in place of user-chosen names, as a key of `MERGE_RULES`. */
const toPattern = (path: KeyPath): string =>
  path.map((part, index) => (index === 1 || path[index - 1] === 'ulimits' ? '*' : part)).join('.')

const replace: Merge = (_, override) => override

/** Merges two spellings of a value after converting both to the same one. */
const mergeAs =
  (convert: (node: SourceNode) => SourceNode): Merge =>
  (base, override, path) =>
    mergeByType(convert(base), convert(override), path)

/**
 * Converts a single value to a list of one, and a map to a sorted list of `key=value`. The order of
 * variables is part of a service's version.
 */
const toList = (node: SourceNode): SourceNode => {
  if (!isMapNode(node)) return withValue(node, itemsOf(node))
  const items = entriesOf(node).flatMap(toAssignments)
  return withValue(
    node,
    items.sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1)),
  )
}

/** A nested map is left as it is, for validation to report. */
const toAssignments = ([key, node]: readonly [string, SourceNode]): SourceNode[] =>
  node.value === null
    ? [withValue(node, key)]
    : itemsOf(node).map((item) =>
        typeof item.value === 'object' ? item : withValue(item, `${key}=${textOf(item)}`),
      )

/** Converts a list of names to the equivalent map. */
const namesToMap =
  (defaults?: Record<string, string | boolean>) =>
  (node: SourceNode): SourceNode => {
    if (!isListNode(node)) return node
    const toEntry = (item: SourceNode): SourceNode =>
      defaults
        ? withEntries(
            item,
            Object.entries(defaults).map(([key, value]) => [key, withValue(item, value)]),
          )
        : withValue(item, null)
    return withEntries(
      node,
      itemsOf(node).map((item) => [textOf(item), toEntry(item)]),
    )
  }

const toBuildMap = (node: SourceNode): SourceNode =>
  typeof node.value === 'string' ? withEntries(node, [['context', node]]) : node

/** The options of one logging driver mean nothing to another. */
const mergeLogging: Merge = (base, override, path) => {
  const drivers = new Set([base, override].map((node) => textOf(childOf(node, 'driver'))))
  return drivers.size === 1 || drivers.has('') ? mergeByType(base, override, path) : override
}

/** The override's address pools replace the base's, and inherit from one with the same subnet. */
const mergeAddressPools: Merge = (base, override, path) => {
  const subnetOf = (pool: SourceNode) => textOf(childOf(pool, 'subnet'))
  const pools = itemsOf(override).map((pool) => {
    const existing = itemsOf(base).find((other) => subnetOf(other) === subnetOf(pool))
    return existing ? mergeByType(existing, pool, path) : pool
  })
  return withValue(override, pools)
}

/** In two lists, the override's route replaces the base's with the same name and path. */
const mergeRoutes: Merge = (base, override, path) => {
  if (!isListNode(base) || !isListNode(override)) return mergeByType(base, override, path)
  const keyOf = (route: SourceNode): unknown => {
    const url = parseRouteUrl(textOf(childOf(route, 'url') ?? route))
    return 'problem' in url ? route : `${url.name}${url.path}`
  }
  const replaced = new Set(itemsOf(override).map(keyOf))
  const kept = itemsOf(base).filter((route) => !replaced.has(keyOf(route)))
  return withValue(override, [...kept, ...itemsOf(override)])
}

/** Keys that take a list, or instead a map or a single value. */
const LIST_LIKE_KEYS = [
  'annotations',
  'build.additional_contexts',
  'build.args',
  'build.extra_hosts',
  'build.labels',
  'build.ssh',
  'deploy.labels',
  'dns',
  'dns_opt',
  'dns_search',
  'env_file',
  'environment',
  'extra_hosts',
  'label_file',
  'labels',
  'sysctls',
  'tmpfs',
]

/** Keys whose short syntax stands for a map. */
const LONG_FORMS = new Map([
  ['services.*.build', toBuildMap],
  ['services.*.depends_on', namesToMap({ condition: 'service_started', required: true })],
  ['services.*.models', namesToMap()],
  ['services.*.networks', namesToMap()],
])

const MERGE_RULES = new Map<string, Merge>([
  ...LIST_LIKE_KEYS.map((key) => [`services.*.${key}`, mergeAs(toList)] as const),
  ...['configs', 'networks', 'secrets', 'volumes'].map(
    (kind) => [`${kind}.*.labels`, mergeAs(toList)] as const,
  ),
  ...[...LONG_FORMS].map(([pattern, convert]) => [pattern, mergeAs(convert)] as const),
  ['networks.*.ipam.config', mergeAddressPools],
  ['services.*.command', replace],
  ['services.*.entrypoint', replace],
  ['services.*.healthcheck.test', replace],
  ['services.*.logging', mergeLogging],
  ['services.*.ulimits.*', replace],
  ['services.*.x-serfnode.ingress', mergeRoutes],
  ['x-serfnode.env_command', replace],
])
