import { isDeepStrictEqual } from 'node:util'
import { isHostName } from '../../cluster/catalog/host-name.ts'
import { electLeader } from '../../cluster/catalog/leader.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { nodeDnsNames } from '../../cluster/catalog/node-names.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import type { Backend, Endpoint, MemberLocation } from './endpoint.ts'
import { type ServicePort, servicePorts } from './member-locations.ts'
import { assignVirtualAddresses } from './virtual-addresses.ts'

/** The name that shares connections over all members of a role. */
export const allMembersName = (role: string): string => `all.${role}`

/** The name of the member that leads a role; where nobody has claimed that, it is the oldest, and has no way. */
export const leaderName = (role: string): string => `leader.${role}`

/** A member, and what this node knows of it. */
type Known = {
  service: NodeInfo
  place: MemberLocation
  ports: readonly ServicePort[]
  /** The TCP ports that it listens on, and those that its host has for them. */
  inside: ReadonlyMap<number, readonly number[]>
  outside: ReadonlySet<number>
}

/** Of a name; each of them is a part of the forwarder's configuration. */
const MOST_OWN_PORTS = 200
/** A connection there is refused at once. */
const NOBODY: Backend = { id: '', ip: '127.0.0.1', port: 1, isRemoteProxy: false }
const UNKNOWN: MemberLocation = { nodePorts: new Set() }

type Places = ReadonlyMap<string, MemberLocation>
/** The ways to a role, and what they were made of. */
type Kept = {
  members: readonly NodeInfo[]
  places: readonly MemberLocation[]
  endpoints: readonly Endpoint[]
}

/**
 * Finds where the name of each role leads from this node: to its oldest member, `all.ROLE` to all of them,
 * and `leader.ROLE` to one that claims to lead; and the name of a node, where programs use that. A member that
 * has each port under its own number is reached without the forwarder. What has not changed since the last time
 * is the same object, since there may be a thousand members.
 */
export const createEndpointResolver = () => {
  let kept = new Map<string, Kept>()
  let endpoints: readonly Endpoint[] = []
  let addresses: ReadonlyMap<string, string> = new Map()
  return (services: readonly NodeInfo[], places: Places): readonly Endpoint[] => {
    const roles = [...groupByRole(services)].filter(([role]) => isHostName(role))
    const names = roles.flatMap(([role, members]) => {
      const isClaimed = members.some(({ id }) => places.get(id)?.lead !== undefined)
      const ofNodes = namedNodes(members, places).values()
      return [role, allMembersName(role), ...(isClaimed ? [leaderName(role)] : []), ...ofNodes]
    })
    if (names.length !== addresses.size || names.some((name) => !addresses.has(name))) {
      addresses = assignVirtualAddresses(names)
    }
    const found = new Map(
      roles.map(([role, members]): [string, Kept] => {
        const before = kept.get(role)
        const known = members.map(({ id }) => places.get(id) ?? UNKNOWN)
        const isSame =
          before?.endpoints.every(
            ({ name, virtualAddress }) => virtualAddress === addresses.get(name),
          ) &&
          isEqual(before?.members, members) &&
          isEqual(before?.places, known)
        if (before && isSame) return [role, before]
        return [
          role,
          { members, places: known, endpoints: waysTo(role, members, places, addresses) },
        ]
      }),
    )
    kept = found
    const now = [...found.values()].flatMap((one) => one.endpoints)
    if (!isEqual(endpoints, now)) endpoints = now
    return endpoints
  }
}

/** The members whose programs are called by the names of their nodes, with these names. */
const namedNodes = (
  members: readonly NodeInfo[],
  places: Places,
): ReadonlyMap<NodeInfo, string> => {
  const isNamed = ({ id }: NodeInfo) => places.get(id)?.isNamed === true
  if (!members.some(isNamed)) return new Map()
  return new Map(
    [...nodeDnsNames(members)].flatMap(([service, [name]]): [NodeInfo, string][] =>
      name !== undefined && isNamed(service) ? [[service, name]] : [],
    ),
  )
}

const isEqual = <T>(one: readonly T[] | undefined, other: readonly T[]): boolean =>
  one?.length === other.length && one.every((each, at) => each === other[at])

const waysTo = (
  role: string,
  members: readonly NodeInfo[],
  places: Places,
  addresses: ReadonlyMap<string, string>,
): Endpoint[] => {
  const all = members.map((service) => knownOf(service, places.get(service.id) ?? UNKNOWN))
  const leader = electLeader(members, (id) => places.get(id)?.lead)
  const claimed = all.filter(
    ({ service }) => leader?.epoch !== undefined && service === leader.service,
  )
  const nodes = [...namedNodes(members, places)].map(([service, name]) => {
    const known = all.filter((one) => one.service === service)
    return { name, known, others: known }
  })
  return [
    // What an address is called is the first name there.
    ...nodes,
    { name: role, known: all.slice(0, 1), others: all },
    { name: allMembersName(role), known: all, others: all },
    ...(claimed.length > 0 ? [{ name: leaderName(role), known: claimed, others: all }] : []),
  ].map(({ name, known, others }) => {
    const addressesOf = known.map(directAddress)
    const direct = known.length === 1 ? addressesOf[0] : undefined
    const virtualAddress = addresses.get(name) ?? ''
    return {
      name,
      members: known.map(({ service }) => service.id),
      ip: direct ?? virtualAddress,
      isProxied: direct === undefined,
      isWhole: known.every(({ service }, at) => addressesOf[at] === service.service_ip),
      virtualAddress,
      ...targetsOf(known, others),
    }
  })
}

const knownOf = (service: NodeInfo, place: MemberLocation): Known => {
  const ports = servicePorts(service, place)
  const tcp = ports.filter(({ protocol }) => protocol === 'tcp')
  return {
    service,
    // A service at an address of the user's own choice is reached there and nowhere else.
    place: service.service_ip === service.serf_ip ? place : chosenPlace(place),
    ports,
    inside: new Map(tcp.map(({ inside, outside }) => [inside, outside])),
    outside: new Set(tcp.flatMap(({ outside }) => outside)),
  }
}

const chosenPlace = ({ nodePorts, out }: MemberLocation): MemberLocation => ({
  nodePorts,
  ...(out && { out }),
})

/**
 * What is left without a forwarder: each name leads to the address of its service, where some ports may be
 * others. There is no name for all members.
 */
export const endpointsWithoutProxy = (
  services: readonly NodeInfo[],
  endpoints: readonly Endpoint[],
): Endpoint[] => {
  const byId = new Map(services.map((service) => [service.id, service]))
  return endpoints.flatMap((way) => {
    const service = byId.get(way.members[0] ?? '')
    if (!way.isProxied || !service) return [way]
    return way.name !== allMembersName(service.role)
      ? [{ ...way, ip: service.service_ip, isProxied: false }]
      : []
  })
}

/**
 * What is right until the forwarder has changed: a name that only now needs it leads where it led before, as long
 * as all are there to whom it did.
 */
export const endpointsUntilProxyUpdate = (
  endpoints: readonly Endpoint[],
  before: ReadonlyMap<string, Endpoint>,
  services: readonly NodeInfo[],
): Endpoint[] => {
  const there = new Set(services.map(({ id }) => id))
  const isRunning = [...before.values()].some(({ isProxied }) => isProxied)
  const forwarded = new Set(endpoints.flatMap(({ name, isProxied }) => (isProxied ? name : [])))
  return endpoints.flatMap((way) => {
    const old = before.get(way.name)
    // The names of a new role come together: a child that `needs` it may use any of them at once.
    if (!old && forwarded.has(allMembersName(way.name))) return []
    if (!way.isProxied || old?.isProxied) return [way]
    if (old?.members.every((id) => there.has(id))) return [old]
    // A forwarder that runs has had this name all along.
    return old && isRunning ? [way] : []
  })
}

/** Where each port of a service is itself; undefined: nowhere. */
const directAddress = ({ service, place, ports }: Known): string | undefined => {
  const isWhole = !place.out && ports.every(({ inside, outside }) => outside.includes(inside))
  if (isWhole && place.forwarder === undefined) return service.service_ip
  // The forwarder would lose UDP ports, which are reached at the address, if under another number.
  const isUdp = ports.some(({ protocol }) => protocol === 'udp')
  if (place.near !== undefined) return isWhole || isUdp ? place.near : undefined
  return isUdp ? service.service_ip : undefined
}

/** Where the `members` of a name do not answer at a port, another one of `others` may. */
const targetsOf = (
  members: readonly Known[],
  others: readonly Known[],
): Pick<Endpoint, 'backends' | 'ports'> => {
  const backends = members.map((one) => targetOf(one))
  const numbers = new Set(
    members.flatMap(({ inside, outside, place }) => [
      ...inside.keys(),
      ...outside.keys(),
      ...(place.out ?? []),
    ]),
  )
  const atPort = (port: number): Backend[] => {
    const answers = ({ place }: Known) => !place.out?.has(port)
    const some = members.filter(answers)
    const other = others.find((one) => answers(one) && one.inside.has(port))
    const found = some.length > 0 || !other ? some : [other]
    return found.length === 0 ? [NOBODY] : found.map((one) => targetOf(one, port))
  }
  const ports = [...numbers]
    .map((port) => [port, atPort(port)] as const)
    .filter(([, virtualAddress]) => !isDeepStrictEqual(virtualAddress, backends))
  return { backends, ports: new Map(ports.slice(0, MOST_OWN_PORTS)) }
}

const targetOf = ({ service, place, inside, outside }: Known, port = 0): Backend => {
  const { id, serf_ip, service_ip } = service
  const numbers = inside.get(port)
  // What the host has under this number is reached there. People also use the number that the host has for
  // another port, together with the name.
  const isPublished = numbers ? numbers.includes(port) : outside.has(port)
  if (place.near !== undefined && (numbers || !isPublished)) {
    return { id, ip: place.near, isRemoteProxy: false }
  }
  if (place.forwarder !== undefined && !isPublished) {
    return { id, ip: serf_ip, port: place.forwarder, isRemoteProxy: true }
  }
  const [moved] = isPublished ? [] : (numbers ?? [])
  return { id, ip: service_ip, isRemoteProxy: false, ...(moved !== undefined && { port: moved }) }
}
