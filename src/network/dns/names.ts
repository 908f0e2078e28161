import { isHostName } from '../../cluster/catalog/host-name.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsName, nodeDnsNames, ZONE } from '../../cluster/catalog/node-names.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'

/** A node whose name is no DNS name. */
export type OmittedDnsName = { name: string; reason: 'not a DNS name' }

/** A service and the names that lead to it, all of them lower case and without the end dot. */
export type NamedService = {
  service: NodeInfo
  /** The role's own name, `web.serf`; absent when the role is no DNS name. */
  role?: string
  /** What leads to this service only: what its address is called, and where SRV records point. */
  own?: string
  /** The names of the node itself, below `node.serf`. */
  node: readonly string[]
  /** Every name at this address, the own one first. */
  names: readonly string[]
}

/**
 * The zone's names, each role's services oldest first, and the nodes' names that it cannot have. A
 * role that it cannot have is not in the hosts file either, which has the same rules and says so.
 */
export type ZoneNames = { services: readonly NamedService[]; leftOut: readonly OmittedDnsName[] }

/**
 * Names for services: `<role>.serf` is at all of a role. `oldest.<role>.serf` is at one, and so is
 * `leader.<role>.serf`, unless another one leads. `<node>.node.serf` is at the nodes of that name; where two have it, each is at its member name too.
 */
export const nameServices = (services: readonly NodeInfo[]): ZoneNames => {
  const nodes = nodeDnsNames(services)
  const ofNodes = new Set([...nodes.values()].flat())
  const taken = new Set<string>()
  const named = rolesByAge(services).flatMap(([role, list]) => {
    const label = role.toLowerCase()
    const roleName = isHostName(role) && !taken.has(label) ? `${label}.${ZONE}` : undefined
    taken.add(label)
    // The node called `oldest` keeps its name from the role called `node`.
    const ofOldest = [`oldest.${roleName}`, `leader.${roleName}`].filter(
      (name) => !ofNodes.has(name),
    )
    return list.map((service, age): NamedService => {
      const node = nodes.get(service) ?? []
      const [own] = node
      const ofRole = roleName === undefined ? [] : [roleName, ...(age === 0 ? ofOldest : [])]
      return {
        service,
        ...(roleName === undefined ? {} : { role: roleName }),
        ...(own === undefined ? {} : { own }),
        node,
        names: [...node, ...ofRole],
      }
    })
  })
  const odd = services.filter(({ name }) => nodeDnsName(name) === undefined).map(({ name }) => name)
  const leftOut = [...new Set(odd)].map(
    (name): OmittedDnsName => ({ name, reason: 'not a DNS name' }),
  )
  return { services: named, leftOut }
}

// Where two roles differ only in case, who came first keeps the name, as in the hosts file.
const rolesByAge = (services: readonly NodeInfo[]): [string, readonly NodeInfo[]][] =>
  [...groupByRole(services)].sort(
    ([, [a]], [, [b]]) => Number(a?.timestamp ?? 0) - Number(b?.timestamp ?? 0),
  )
