import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'

/** The text of `serfnodes_by_id.json`: member name to node info. */
export const renderById = (services: readonly NodeInfo[]): string =>
  json(sorted(services.map((service) => [service.id, inObject(service)])))

/** The text of `serfnodes_by_role.json`: role to its node infos, oldest first. */
export const renderByRole = (services: readonly NodeInfo[]): string =>
  json(
    sorted(
      [...groupByRole(services)].map(([role, list]) => [
        role,
        `[\n    ${list.map(inList).join(',\n    ')}\n  ]`,
      ]),
    ),
  )

// No prototype: a role `__proto__` is a key like any other.
const sorted = <T>(entries: [string, T][]): Record<string, T> => {
  const object: Record<string, T> = Object.create(null)
  for (const [key, value] of entries.sort(([a], [b]) => (a < b ? -1 : 1))) object[key] = value
  return object
}

// The same members give the same bytes on every node.
const inOrder = (service: NodeInfo): NodeInfo => ({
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

const indented = (by: string) =>
  memoizeFrozen((service: NodeInfo) =>
    JSON.stringify(inOrder(service), null, 2).replaceAll('\n', `\n${by}`),
  )
const [inObject, inList] = [indented('  '), indented('    ')]

/** As `JSON.stringify` with two spaces, of values that are rendered already. */
const json = (texts: Record<string, string>): string => {
  const lines = Object.keys(texts).map((key) => `  ${JSON.stringify(key)}: ${texts[key]}`)
  return lines.length === 0 ? '{}\n' : `{\n${lines.join(',\n')}\n}\n`
}
