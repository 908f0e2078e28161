import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { listRoles, type RoleGroup } from '../../cluster/catalog/oldest.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'

/** The text of `serfnodes_by_id.json`: member name to node info. */
export const renderById = (services: readonly NodeInfo[]): string =>
  renderObject(services.toSorted((a, b) => (a.id < b.id ? -1 : 1)).map(renderIdEntry))

/** The text of `serfnodes_by_role.json`: role to its node infos, oldest first. */
export const renderByRole = (services: readonly NodeInfo[]): string =>
  renderObject(listRoles(services).map(renderRoleEntry))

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

const renderEntry = (key: string, value: unknown): string =>
  JSON.stringify({ [key]: value }, null, 2).slice('{\n'.length, -'\n}'.length)

const renderIdEntry = memoizeFrozen((service: NodeInfo) =>
  renderEntry(service.id, withFixedFieldOrder(service)),
)

const renderRoleEntry = memoizeFrozen(({ role, services }: RoleGroup) =>
  renderEntry(role, services.map(withFixedFieldOrder)),
)

/** The braces join the outer entries, because adding them to the whole text would copy it. */
const renderObject = (entries: string[]): string => {
  if (entries.length === 0) return '{}\n'
  entries[0] = `{\n${entries[0]}`
  entries[entries.length - 1] += '\n}\n'
  return entries.join(',\n')
}
