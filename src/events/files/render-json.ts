import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'

/** The text of `serfnodes_by_id.json`: member name to node info. */
export const renderById = (services: readonly NodeInfo[]): string =>
  renderObject(toSortedObject(services.map((service) => [service.id, renderInObject(service)])))

/** The text of `serfnodes_by_role.json`: role to its node infos, oldest first. */
export const renderByRole = (services: readonly NodeInfo[]): string =>
  renderObject(
    toSortedObject(
      [...groupByRole(services)].map(([role, members]) => [
        role,
        `[\n    ${members.map(renderInList).join(',\n    ')}\n  ]`,
      ]),
    ),
  )

// Without a prototype, a role named `__proto__` is an ordinary key.
const toSortedObject = <T>(entries: [string, T][]): Record<string, T> => {
  const object: Record<string, T> = Object.create(null)
  for (const [key, value] of entries.sort(([a], [b]) => (a < b ? -1 : 1))) object[key] = value
  return object
}

// A fixed field order gives the same bytes for the same members on every node.
const withFixedFieldOrder = (service: NodeInfo): NodeInfo => ({
  id: service.id,
  name: service.name,
  role: service.role,
  ports: service.ports,
  serf_ip: service.serf_ip,
  serf_port: service.serf_port,
  service_ip: service.service_ip,
  service_port: service.service_port,
  timestamp: service.timestamp,
})

const createRenderer = (indent: string) =>
  memoizeFrozen((service: NodeInfo) =>
    JSON.stringify(withFixedFieldOrder(service), null, 2).replaceAll('\n', `\n${indent}`),
  )
const [renderInObject, renderInList] = [createRenderer('  '), createRenderer('    ')]

/** Like `JSON.stringify` with two spaces, for values that are already rendered. */
const renderObject = (texts: Record<string, string>): string => {
  const lines = Object.keys(texts).map((key) => `  ${JSON.stringify(key)}: ${texts[key]}`)
  return lines.length === 0 ? '{}\n' : `{\n${lines.join(',\n')}\n}\n`
}
