import { isHostName } from '../../cluster/catalog/host-name.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsName, nodeDnsNames, ZONE } from '../../cluster/catalog/node-names.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'

/** A node whose name is not valid in DNS. */
export type OmittedDnsName = { name: string; reason: 'not a DNS name' }

/** A service with its DNS names, all in lower case and without the trailing dot. */
export type NamedService = {
  service: NodeInfo
  /** The name of its role, such as `web.serf`; absent if the role is not valid in DNS. */
  role?: string
  /** The name of this service alone, used for reverse lookups and as the target of SRV records. */
  canonical?: string
  /** The names of the node itself, under `node.serf`. */
  node: readonly string[]
  /** All names at this address, the canonical one first. */
  names: readonly string[]
}

/**
 * The zone's names, with each role's services oldest first. `omitted` lists only nodes: the hosts file
 * has the same rules for roles, and already warns about them.
 */
export type ZoneNames = { services: readonly NamedService[]; omitted: readonly OmittedDnsName[] }

/**
 * Names the services. `<role>.serf` covers all members of a role. `oldest.<role>.serf` is one member,
 * and so is `leader.<role>.serf`, unless an endpoint overrides it. `<node>.node.serf` covers the
 * nodes of that name; if there are two, each also gets a name from its member id.
 */
export const nameServices = (services: readonly NodeInfo[]): ZoneNames => {
  const nodes = nodeDnsNames(services)
  const nodeNames = new Set([...nodes.values()].flat())
  const taken = new Set<string>()
  const named = rolesByAge(services).flatMap(([role, members]) => {
    const label = role.toLowerCase()
    const roleName = isHostName(role) && !taken.has(label) ? `${label}.${ZONE}` : undefined
    taken.add(label)
    // A node named `oldest` takes precedence over `oldest.` of a role named `node`.
    const oldestNames = [`oldest.${roleName}`, `leader.${roleName}`].filter(
      (name) => !nodeNames.has(name),
    )
    return members.map((service, age): NamedService => {
      const node = nodes.get(service) ?? []
      const [canonical] = node
      const roleNames = roleName === undefined ? [] : [roleName, ...(age === 0 ? oldestNames : [])]
      return {
        service,
        ...(roleName === undefined ? {} : { role: roleName }),
        ...(canonical === undefined ? {} : { canonical }),
        node,
        names: [...node, ...roleNames],
      }
    })
  })
  const invalid = services
    .filter(({ name }) => nodeDnsName(name) === undefined)
    .map(({ name }) => name)
  const omitted = [...new Set(invalid)].map(
    (name): OmittedDnsName => ({ name, reason: 'not a DNS name' }),
  )
  return { services: named, omitted }
}

// Of two roles that differ only in case, the older keeps the name, as in the hosts file.
const rolesByAge = (services: readonly NodeInfo[]): [string, readonly NodeInfo[]][] =>
  [...groupByRole(services)].sort(
    ([, [a]], [, [b]]) => Number(a?.timestamp ?? 0) - Number(b?.timestamp ?? 0),
  )
