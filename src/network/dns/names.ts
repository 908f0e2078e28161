import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsNames, ownDnsNames, ZONE } from '../../cluster/catalog/node-names.ts'
import { listRolesByAge } from '../../cluster/catalog/oldest.ts'
import { memoizeByKey } from '../../lib/memoize.ts'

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
  const taken = new Set<string | undefined>()
  const named: NamedService[] = []
  for (const { hostName, oldest, services: members } of listRolesByAge(services)) {
    const label = taken.has(hostName) ? undefined : hostName
    taken.add(hostName)
    // A node named `oldest` takes precedence over `oldest.` of a role named `node`.
    const reserved = label === 'node' ? [...nodes.values()].flat() : NONE
    for (const service of members)
      named.push(
        nameService(service, nodes.get(service) ?? NONE, label, service === oldest, reserved),
      )
  }
  const invalid = services.filter((service) => ownDnsNames(service).length === 0)
  const omitted = [...new Set(invalid.map(({ name }) => name))].map(
    (name): OmittedDnsName => ({ name, reason: 'not a DNS name' }),
  )
  return { services: named, omitted }
}

const NONE: readonly string[] = []

const nameService = memoizeByKey(
  (
    service: NodeInfo,
    node: readonly string[],
    label: string | undefined,
    isOldest: boolean,
    reserved: readonly string[],
  ): NamedService => {
    const [canonical] = node
    const own = { service, ...(canonical !== undefined && { canonical }), node }
    if (label === undefined) return { ...own, names: node }
    const role = `${label}.${ZONE}`
    const ofOldest = isOldest ? [`oldest.${role}`, `leader.${role}`] : []
    return {
      ...own,
      role,
      names: [...node, role, ...ofOldest.filter((name) => !reserved.includes(name))],
    }
  },
)
