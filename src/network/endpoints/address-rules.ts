/*
 * The rules that give one name its address. A name resolves straight to its member if every port
 * works there under its own number. Otherwise it resolves to a virtual loopback address, and the
 * proxy picks a backend for each connection.
 */
import { isDeepStrictEqual } from 'node:util'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import {
  type AdvertisedPort,
  isRemapped,
  servicePorts,
} from '../../cluster/catalog/service-ports.ts'
import type { Backend, Endpoint } from './endpoint.ts'
import type { MemberLocation } from './member-locations.ts'

/** A member that a name may resolve to. */
export type EndpointMember = {
  service: NodeInfo
  location: MemberLocation
  ports: readonly AdvertisedPort[]
  /** The published numbers of each TCP port that the service listens on. */
  listening: ReadonlyMap<number, readonly number[]>
  /** All published TCP port numbers. */
  published: ReadonlySet<number>
}

export type EndpointSpec = {
  name: string
  members: readonly EndpointMember[]
  /** Members that may take over a port which is unhealthy on all of `members`. */
  fallbacks: readonly EndpointMember[]
}

/** Per name. Each port with its own backends adds a section to the proxy's configuration. */
const MAX_PORT_OVERRIDES = 200
/** Nothing listens there, so a connection is refused at once. */
const REFUSING_BACKEND: Backend = { id: '', ip: '127.0.0.1', port: 1, isRemoteProxy: false }

export const toEndpoint = (spec: EndpointSpec, virtualAddress: string): Endpoint => {
  const { name, members } = spec
  const directAddresses = members.map(findDirectAddress)
  // Only the proxy can balance over several members.
  const directAddress = members.length === 1 ? directAddresses[0] : undefined
  const backends = members.map((member) => selectBackend(member))
  return {
    name,
    members: members.map(({ service }) => service.id),
    ip: directAddress ?? virtualAddress,
    isProxied: directAddress === undefined,
    isAtServiceIp: members.every(({ service }, i) => directAddresses[i] === service.service_ip),
    virtualAddress,
    backends,
    ports: findPortOverrides(spec, backends),
  }
}

export const toEndpointMember = (service: NodeInfo, location: MemberLocation): EndpointMember => {
  const ports = servicePorts(service, location)
  const tcp = ports.filter(({ protocol }) => protocol === 'tcp')
  return {
    service,
    location: hasCustomServiceIp(service) ? withoutAlternateRoutes(location) : location,
    ports,
    listening: new Map(tcp.map(({ container, published }) => [container, published])),
    published: new Set(tcp.flatMap(({ published }) => published)),
  }
}

/** A service whose address the user chose is reached at that address only. */
const hasCustomServiceIp = ({ service_ip, serf_ip }: NodeInfo): boolean => service_ip !== serf_ip

const withoutAlternateRoutes = ({ nodePorts, unhealthyPorts }: MemberLocation): MemberLocation => ({
  nodePorts,
  ...(unhealthyPorts && { unhealthyPorts }),
})

/** The address at which a member is used without the proxy; undefined if it needs the proxy. */
const findDirectAddress = (member: EndpointMember): string | undefined => {
  const { service, location } = member
  const portsWork = hasOnlyPlainPorts(member)
  if (portsWork && !hasUnpublishedPorts(member)) return service.service_ip
  if (servesUdp(member)) return location.sharedAddress ?? service.service_ip
  return portsWork ? location.sharedAddress : undefined
}

/** Whether every published port is healthy and keeps its own number. */
const hasOnlyPlainPorts = ({ location, ports }: EndpointMember): boolean =>
  !location.unhealthyPorts && !ports.some(isRemapped)

/** A node advertises its proxy when some of its ports may be reachable in no other way. */
const hasUnpublishedPorts = ({ location }: EndpointMember): boolean =>
  location.proxyPort !== undefined

/** The proxy carries only TCP. At a direct address a UDP port works, if under another number. */
const servesUdp = ({ ports }: EndpointMember): boolean =>
  ports.some(({ protocol }) => protocol === 'udp')

/** Where the proxy sends a connection for `port` of a member; 0 stands for any unlisted port. */
const selectBackend = (member: EndpointMember, port = 0): Backend => {
  const { id, serf_ip, service_ip } = member.service
  const { sharedAddress, proxyPort } = member.location
  const publishedAs = member.listening.get(port)
  // Users also combine the name with the published number of a port, so that number must work too.
  const isPublished = publishedAs ? publishedAs.includes(port) : member.published.has(port)
  if (sharedAddress !== undefined && (publishedAs || !isPublished)) {
    return { id, ip: sharedAddress, isRemoteProxy: false }
  }
  if (isPublished) return { id, ip: service_ip, isRemoteProxy: false }
  if (proxyPort !== undefined) return { id, ip: serf_ip, port: proxyPort, isRemoteProxy: true }
  const [remapped] = publishedAs ?? []
  return {
    id,
    ip: service_ip,
    isRemoteProxy: false,
    ...(remapped !== undefined && { port: remapped }),
  }
}

/** The ports whose backends differ from the name's `defaults`. */
const findPortOverrides = (spec: EndpointSpec, defaults: readonly Backend[]): Endpoint['ports'] => {
  const knownPorts = new Set(
    spec.members.flatMap(({ listening, published, location }) => [
      ...listening.keys(),
      ...published,
      ...(location.unhealthyPorts ?? []),
    ]),
  )
  const overrides = [...knownPorts]
    .map((port) => [port, selectHealthyBackends(spec, port)] as const)
    .filter(([, backends]) => !isDeepStrictEqual(backends, defaults))
  return new Map(overrides.slice(0, MAX_PORT_OVERRIDES))
}

/** The members on which `port` is healthy, or else the first fallback on which it is. */
const selectHealthyBackends = ({ members, fallbacks }: EndpointSpec, port: number): Backend[] => {
  const isHealthy = ({ location }: EndpointMember) => !location.unhealthyPorts?.has(port)
  const healthy = members.filter(isHealthy)
  if (healthy.length > 0) return healthy.map((member) => selectBackend(member, port))
  const fallback = fallbacks.find((member) => isHealthy(member) && member.listening.has(port))
  return [fallback ? selectBackend(fallback, port) : REFUSING_BACKEND]
}
