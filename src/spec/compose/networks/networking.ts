// Converts the network keys of a Compose service: its networks, ports, links and shared namespaces.
import { isAddress, normalizeIp } from '../../../lib/ip.ts'
import { sharedService } from '../../keys/key.ts'
import { HOST_BINDING_OPTION } from '../../service/host-ports.ts'
import {
  hasFixedAddress,
  type NetworkAttachment,
  type PublishedPort,
  type ServiceNetworking,
} from '../../service/networking.ts'
import type { ComposePort, ComposeProject, ComposeService } from '../model.ts'
import { replicaCount } from '../placement.ts'
import { type ExistingNetworks, toNetworkDefinition } from './network-definition.ts'

/** The primary network comes first: the one with the highest `priority`, and then by key. */
export const toAttachments = (
  project: ComposeProject,
  { networks = {} }: ComposeService,
  existing: ExistingNetworks,
): NetworkAttachment[] =>
  Object.entries(networks)
    .sort(([a, x], [b, y]) => (y?.priority ?? 0) - (x?.priority ?? 0) || (a < b ? -1 : 1))
    .map(([key, options]) => {
      const { priority: _, aliases = [], ipv4_address, ipv6_address, ...rest } = options ?? {}
      const network = toNetworkDefinition(project, key, existing)
      // Docker ignores the address on a network without IPv6.
      const hasIpv6 = network.external || network.scope === 'host' || network.enable_ipv6
      return {
        network,
        is_default: key === 'default',
        aliases,
        ...(ipv4_address && { ipv4_address }),
        ...(ipv6_address && hasIpv6 && { ipv6_address: normalizeIp(ipv6_address) }),
        ...rest,
      }
    })

/** As in Docker, nobody publishes the ports of a service that is only on internal networks. */
export const portPublisher = (
  attachments: readonly NetworkAttachment[],
): 'cluster' | 'engine' | undefined => {
  const open = attachments.filter(({ network }) => !network.internal)
  if (open.some(({ network }) => network.scope === 'cluster')) return 'cluster'
  return open.length > 0 || attachments.length === 0 ? 'engine' : undefined
}

/** `holdsData`: the service has data, and never two containers for one replica. */
export const toNetworking = (
  name: string,
  service: ComposeService,
  { attachments, holdsData }: { attachments: readonly NetworkAttachment[]; holdsData: boolean },
): ServiceNetworking => {
  const { ports = [], links = [], external_links = [] } = service
  const namespaces = toNamespaces(service)
  const isPublished = portPublisher(attachments) === 'cluster'
  return {
    attachments,
    addressing: chooseAddressing(name, service, attachments, holdsData),
    ports: isPublished ? ports.map((port) => toPublishedPort(port, attachments)) : [],
    links: links.map(splitLink).map(([service, alias]) => ({ service, alias })),
    ...(external_links.length > 0 && {
      external_links: external_links
        .map(splitLink)
        .map(([container, alias]) => ({ container, alias })),
    }),
    ...(Object.keys(namespaces).length > 0 && { namespaces }),
  }
}

/** Only the service's own keys decide, so that no other service or profile changes its version. */
const chooseAddressing = (
  name: string,
  service: ComposeService,
  attachments: readonly NetworkAttachment[],
  holdsData: boolean,
): ServiceNetworking['addressing'] => {
  const { endpoint_mode, mode } = service.deploy ?? {}
  if (attachments.every(({ network }) => network.scope === 'host')) return 'dnsrr'
  if (attachments.some(hasFixedAddress)) return 'direct'
  if (endpoint_mode === 'dnsrr') return 'dnsrr'
  const { members, primary } = service['x-serfnode'] ?? {}
  if (replicaCount(service) > 1 || mode === 'global' || members || primary) return 'virtual'
  if (holdsData) return 'direct'
  if (service.deploy?.update_config?.order === 'start-first') return 'virtual'
  return publishesOnlyUdp(service) || hidesVirtualAddress(name, service, attachments)
    ? 'direct'
    : 'virtual'
}

/** Datagrams are neither retried nor drained, so one replica gains nothing from a virtual address. */
const publishesOnlyUdp = ({ ports = [] }: ComposeService): boolean =>
  ports.length > 0 && ports.every(({ protocol }) => protocol === 'udp')

/**
 * Docker answers a container's name itself. If that is also a name of the service, clients get the
 * container's address, which therefore has to outlast an update.
 */
const hidesVirtualAddress = (
  name: string,
  { container_name }: ComposeService,
  attachments: readonly NetworkAttachment[],
): boolean =>
  [name, ...attachments.flatMap(({ aliases }) => aliases)].some(
    (other) => other.toLowerCase() === container_name?.toLowerCase(),
  )

const toPublishedPort = (
  { target, protocol, published, host_ip }: ComposePort,
  attachments: readonly NetworkAttachment[],
): PublishedPort => {
  const address = host_ip ?? findGateway(attachments)?.network.options[HOST_BINDING_OPTION]
  return {
    target,
    protocol: protocol as PublishedPort['protocol'],
    ...(published !== undefined && Number(published) !== 0 && { published }),
    ...(address !== undefined && isAddress(address) && { address }),
  }
}

/** Docker publishes ports on the network that has the container's default route. */
const findGateway = (attachments: readonly NetworkAttachment[]): NetworkAttachment | undefined =>
  attachments
    .filter(({ network }) => !network.internal)
    .sort(
      (a, b) =>
        (b.gw_priority ?? 0) - (a.gw_priority ?? 0) ||
        Number(b.network.enable_ipv6 ?? false) - Number(a.network.enable_ipv6 ?? false) ||
        (a.network.name < b.network.name ? -1 : 1),
    )[0]

const splitLink = (link: string): [target: string, alias: string] => {
  const [target = '', alias] = link.split(':')
  return [target, alias || target]
}

/** The services whose namespaces this one joins. */
export const toNamespaces = ({
  network_mode,
  pid,
  ipc,
}: ComposeService): NonNullable<ServiceNetworking['namespaces']> =>
  Object.fromEntries(
    Object.entries({ network: network_mode, pid, ipc }).flatMap(([kind, mode]) => {
      const owner = sharedService(mode)
      return owner === undefined ? [] : [[kind, owner]]
    }),
  )
