import {
  childOf,
  isListNode,
  isMapNode,
  itemsOf,
  type SourceNode,
  textOf,
  updateAt,
  withValue,
} from './source-node.ts'

/**
 * Of the items of a list that set the same thing, keeps the last, in the position of the first.
 * This is how a later file overrides an item. Ports, mounts, configs and secrets can be compared
 * only in their long form, so normalizing does the same for them.
 */
export const keepLastDuplicates = (root: SourceNode): SourceNode =>
  Object.entries(IDENTITIES).reduce(
    (node, [key, identify]) => updateAt(node, key, (list) => deduplicate(list, identify)),
    root,
  )

type Identify = (item: SourceNode) => string

const deduplicate = (list: SourceNode, identify: Identify): SourceNode => {
  if (!isListNode(list)) return list
  // A malformed item has no identity, and stays for validation to report.
  const unique = new Map(itemsOf(list).map((item) => [identify(item) || item, item]))
  return withValue(list, [...unique.values()])
}

const byName: Identify = (item) => textOf(item).split('=')[0] ?? ''

const byPath: Identify = (item) => textOf(isMapNode(item) ? childOf(item, 'path') : item)

const byDeviceTarget: Identify = (item) => {
  if (isMapNode(item)) return textOf(childOf(item, 'target'))
  const [source = '', target = source] = textOf(item).split(':')
  return target
}

const NAMED_ITEMS = [
  'annotations',
  'build.additional_contexts',
  'build.args',
  'build.labels',
  'build.ssh',
  'build.tags',
  'cap_add',
  'cap_drop',
  'deploy.labels',
  'dns',
  'dns_opt',
  'dns_search',
  'environment',
  'expose',
  'links',
  'networks.*.aliases',
  'networks.*.link_local_ips',
  'profiles',
  'sysctls',
  'tmpfs',
]

const IDENTITIES: Record<string, Identify> = {
  ...Object.fromEntries(NAMED_ITEMS.map((key) => [`services.*.${key}`, byName])),
  '*.*.labels': byName,
  'services.*.devices': byDeviceTarget,
  'services.*.env_file': byPath,
}
