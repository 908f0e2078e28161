/*
 * Turns the catalog into endpoints: which names exist, and which members each one stands for.
 * `address-rules.ts` gives each name its address. The hosts file, DNS and the proxy are all
 * rendered from the result. There is no I/O here.
 */

import { electLeader } from '../../cluster/catalog/leader.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsNames } from '../../cluster/catalog/node-names.ts'
import { listRoles, type RoleGroup } from '../../cluster/catalog/oldest.ts'
import { hasSameItems, memoizeByKey } from '../../lib/memoize.ts'
import { type EndpointSpec, toEndpoint, toEndpointMember } from './address-rules.ts'
import { allMembersName, type Endpoint, leaderName } from './endpoint.ts'
import type { MemberLocation, MemberLocations } from './member-locations.ts'
import { assignVirtualAddresses } from './virtual-addresses.ts'

const UNKNOWN_LOCATION: MemberLocation = { nodePorts: new Set() }

/**
 * Returns a function from services to endpoints. A cluster may have a thousand members, so only
 * changed roles are recomputed, and unchanged results keep their identity.
 */
export const createEndpointResolver = () => {
  let endpoints: readonly Endpoint[] = []
  let addresses: ReadonlyMap<string, string> = new Map()

  return (services: readonly NodeInfo[], locations: MemberLocations): readonly Endpoint[] => {
    const locate = ({ id }: NodeInfo): MemberLocation => locations.get(id) ?? UNKNOWN_LOCATION
    const specs: EndpointSpec[] = []
    for (const group of listRoles(services)) {
      if (group.hostName !== undefined) specs.push(...toSpecs(group, ...group.services.map(locate)))
    }
    if (specs.length !== addresses.size || specs.some(({ name }) => !addresses.has(name)))
      addresses = assignVirtualAddresses(specs.map(({ name }) => name))
    const next = specs.map((spec) => resolveSpec(spec, addresses.get(spec.name) ?? ''))
    if (!hasSameItems(endpoints, next)) endpoints = next
    return endpoints
  }
}

const resolveSpec = memoizeByKey(toEndpoint)

/** `locations` are those of the role's services, in their order. */
const toSpecs = memoizeByKey(({ role, services }: RoleGroup, ...locations: MemberLocation[]) =>
  endpointSpecs(
    role,
    services,
    new Map(services.map(({ id }, i) => [id, locations[i] ?? UNKNOWN_LOCATION])),
  ),
)

/**
 * The names of a role, whose `services` are sorted oldest first: `ROLE` is the oldest member,
 * `all.ROLE` all of them, `leader.ROLE` the one that claims to lead, `NAME.node.serf` one node.
 */
const endpointSpecs = (
  role: string,
  services: readonly NodeInfo[],
  locations: MemberLocations,
): EndpointSpec[] => {
  const members = services.map((service) =>
    toEndpointMember(service, locations.get(service.id) ?? UNKNOWN_LOCATION),
  )
  const only = (service: NodeInfo) => members.filter((member) => member.service === service)
  const nodes = [...namedNodes(services, locations)].map(([service, name]) => {
    const node = only(service)
    return { name, members: node, fallbacks: node }
  })
  const leader = electLeader(services, (id) => locations.get(id)?.leaderEpoch)
  return [
    // Node names come first, because a reverse lookup returns the first name of an address.
    ...nodes,
    { name: role, members: members.slice(0, 1), fallbacks: members },
    { name: allMembersName(role), members, fallbacks: members },
    ...(leader?.epoch === undefined
      ? []
      : [{ name: leaderName(role), members: only(leader.service), fallbacks: members }]),
  ]
}

/** The members that programs address by node name, with that name. */
const namedNodes = (
  services: readonly NodeInfo[],
  locations: MemberLocations,
): ReadonlyMap<NodeInfo, string> => {
  const isNamed = ({ id }: NodeInfo) => locations.get(id)?.isNamed === true
  if (!services.some(isNamed)) return new Map()
  return new Map(
    [...nodeDnsNames(services)].flatMap(([service, [name]]): [NodeInfo, string][] =>
      name !== undefined && isNamed(service) ? [[service, name]] : [],
    ),
  )
}
