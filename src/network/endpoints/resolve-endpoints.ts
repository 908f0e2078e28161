/*
 * Turns the catalog into endpoints: which names exist, and which members each one stands for.
 * `address-rules.ts` gives each name its address. The hosts file, DNS and the proxy are all
 * rendered from the result. There is no I/O here.
 */
import { isHostName } from '../../cluster/catalog/host-name.ts'
import { electLeader } from '../../cluster/catalog/leader.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsNames } from '../../cluster/catalog/node-names.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { type EndpointSpec, toEndpoint, toEndpointMember } from './address-rules.ts'
import { allMembersName, type Endpoint, leaderName } from './endpoint.ts'
import type { MemberLocation, MemberLocations } from './member-locations.ts'
import { assignVirtualAddresses } from './virtual-addresses.ts'

/** The endpoints of a role, with the inputs that they were computed from. */
type ResolvedRole = {
  services: readonly NodeInfo[]
  locations: readonly MemberLocation[]
  endpoints: readonly Endpoint[]
}

const UNKNOWN_LOCATION: MemberLocation = { nodePorts: new Set() }

/**
 * Returns a function from services to endpoints. A cluster may have a thousand members, so only
 * changed roles are recomputed, and unchanged results keep their identity.
 */
export const createEndpointResolver = () => {
  let cache = new Map<string, ResolvedRole>()
  let endpoints: readonly Endpoint[] = []
  let addresses: ReadonlyMap<string, string> = new Map()

  const resolveRole = (
    role: string,
    services: readonly NodeInfo[],
    allLocations: MemberLocations,
  ): ResolvedRole => {
    const cached = cache.get(role)
    const locations = services.map(({ id }) => allLocations.get(id) ?? UNKNOWN_LOCATION)
    const isCurrent =
      cached?.endpoints.every(
        ({ name, virtualAddress }) => virtualAddress === addresses.get(name),
      ) &&
      hasSameItems(cached.services, services) &&
      hasSameItems(cached.locations, locations)
    if (cached && isCurrent) return cached
    const resolved = endpointSpecs(role, services, allLocations).map((spec) =>
      toEndpoint(spec, addresses.get(spec.name) ?? ''),
    )
    return { services, locations, endpoints: resolved }
  }

  return (services: readonly NodeInfo[], locations: MemberLocations): readonly Endpoint[] => {
    const roles = [...groupByRole(services)].filter(([role]) => isHostName(role))
    const names = roles.flatMap(([role, members]) => endpointNames(role, members, locations))
    if (names.length !== addresses.size || names.some((name) => !addresses.has(name))) {
      addresses = assignVirtualAddresses(names)
    }
    cache = new Map(roles.map(([role, members]) => [role, resolveRole(role, members, locations)]))
    const next = [...cache.values()].flatMap((resolved) => resolved.endpoints)
    if (!hasSameItems(endpoints, next)) endpoints = next
    return endpoints
  }
}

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
    return { name, members: node, standbys: node }
  })
  const leader = electLeader(services, (id) => locations.get(id)?.leaderEpoch)
  return [
    // Node names come first, because a reverse lookup returns the first name of an address.
    ...nodes,
    { name: role, members: members.slice(0, 1), standbys: members },
    { name: allMembersName(role), members, standbys: members },
    ...(leader?.epoch === undefined
      ? []
      : [{ name: leaderName(role), members: only(leader.service), standbys: members }]),
  ]
}

/** The names in `endpointSpecs`, without the cost of parsing every member's ports. */
const endpointNames = (
  role: string,
  services: readonly NodeInfo[],
  locations: MemberLocations,
): string[] => {
  const hasLeader = services.some(({ id }) => locations.get(id)?.leaderEpoch !== undefined)
  const nodeNames = namedNodes(services, locations).values()
  return [role, allMembersName(role), ...(hasLeader ? [leaderName(role)] : []), ...nodeNames]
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

const hasSameItems = <T>(a: readonly T[], b: readonly T[]): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i])
