// The network settings of a service's container, as Compose makes them, but with the addresses that
// the host has leased and with its router as the DNS server. Pure.
import type { ContainerCreate, HostConfig } from '../../drivers/docker/container-types.ts'
import {
  INTERFACE_NAME_OPTION,
  toEndpointSettings,
} from '../../drivers/docker/endpoint-settings.ts'
import { toMappedIpv6 } from '../../lib/ip.ts'
import { isOnlyInternal, type NetworkAttachment } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { LABEL } from '../labels.ts'
import type { NetworkConnection } from '../reconciler/task.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import { replicaName } from '../replicas/replica-container.ts'
import { formatAddressLabel } from './held-addresses.ts'
import type { ContainerAddresses } from './leases.ts'

/** Plain data, so that a host can send it to the CLI for a one-off container. */
export type ContainerNetworks = {
  /** The primary network comes first. */
  connections: readonly NetworkConnection[]
  addresses: ContainerAddresses
  /** The router on the first cluster network. Absent if the container is on none. */
  dns?: string | undefined
  /** Whether all its networks are internal. */
  isInternal?: boolean
  /** The options in the host's resolv.conf. */
  hostDnsOptions?: readonly string[] | undefined
}

export type ServiceContainer = {
  project: string
  service: string
  spec: ServiceSpec
  /** The container's name. */
  name: string
  /** Whether it answers to the names of its service. */
  usesAliases: boolean
}

export const planContainerNetworks = (
  container: ServiceContainer,
  addresses: ContainerAddresses,
  assignments: HostAssignments,
): ContainerNetworks => {
  const { project, service, spec } = container
  const attachments = spec.networking?.attachments ?? []
  const routed = attachments.find(({ network }) => network.scope === 'cluster')
  const assigned =
    routed && assignments[project]?.services[service]?.networks?.[routed.network.name]
  const connections = attachments.map((attachment) => ({
    ...commonOptions(attachment),
    ...(attachment.network.scope === 'host'
      ? hostScopeOptions(attachment, container, assignments)
      : {
          address: addresses[attachment.network.name]?.ipv4,
          address6: addresses[attachment.network.name]?.ipv6,
          aliases: clusterAliases(attachment, container, assignments),
          ...(spec.networking?.external_links && { links: externalLinks(spec) }),
        }),
  }))
  const isInternal = isOnlyInternal(spec.networking)
  return { connections, addresses, dns: assigned?.layout.router, isInternal }
}

/**
 * Puts the container on its primary network, and on those with a MAC address, which only a create
 * request can set. It must be connected to `networks` before it starts.
 */
export const withNetworks = (
  body: ContainerCreate,
  { connections: [primary, ...further], addresses, dns, ...rest }: ContainerNetworks,
): { body: ContainerCreate; networks: NetworkConnection[] } => ({
  body: {
    ...body,
    Labels: { ...body.Labels, [LABEL.addresses]: formatAddressLabel(addresses) },
    HostConfig: {
      ...body.HostConfig,
      ...(primary && { NetworkMode: primary.name }),
      ...(dns !== undefined && askRouterFirst(dns, body.HostConfig ?? {}, rest)),
    },
    ...(primary && {
      NetworkingConfig: toNetworkingConfig([
        primary,
        ...further.filter(({ macAddress }) => macAddress),
      ]),
    }),
  },
  networks: further.filter(({ macAddress }) => !macAddress),
})

const toNetworkingConfig = (connections: readonly NetworkConnection[]) => ({
  EndpointsConfig: Object.fromEntries(
    connections.map((connection) => [connection.name, toEndpointSettings(connection)]),
  ),
})

/** The default of all resolvers. Any option keeps Docker from copying those of the host. */
const NEUTRAL_DNS_OPTION = 'attempts:2'

/**
 * If the file or the host sets `ndots`, even to 0, Docker's resolver passes on no name without a dot,
 * and so would hide the names of services that only the router has.
 *
 * Some engines, such as Debian 12's, pass on no query at all from a container that has only internal
 * networks. They leave IPv6 servers in its resolv.conf, so there it can ask the router by itself.
 */
const askRouterFirst = (
  router: string,
  { Dns = [], DnsOptions = [] }: HostConfig,
  { hostDnsOptions = [], isInternal }: Pick<ContainerNetworks, 'hostDnsOptions' | 'isInternal'>,
): HostConfig => {
  const options = DnsOptions.length > 0 ? DnsOptions : hostDnsOptions
  const kept = options.filter((option) => !option.includes('ndots'))
  return {
    Dns: [router, ...Dns, ...(isInternal ? [toMappedIpv6(router)] : [])],
    ...(kept.length < options.length && {
      DnsOptions: kept.length > 0 ? kept : [NEUTRAL_DNS_OPTION],
    }),
  }
}

/** What is the same on each host. */
export const commonOptions = (attachment: NetworkAttachment): NetworkConnection => {
  const { network, driver_opts, interface_name } = attachment
  return {
    name: network.name,
    macAddress: attachment.mac_address,
    linkLocalAddresses: attachment.link_local_ips,
    gatewayPriority: attachment.gw_priority,
    driverOptions: interface_name
      ? { ...driver_opts, [INTERFACE_NAME_OPTION]: interface_name }
      : driver_opts,
  }
}

const hostScopeOptions = (
  { aliases, ipv4_address, ipv6_address }: NetworkAttachment,
  container: ServiceContainer,
  assignments: HostAssignments,
): Omit<NetworkConnection, 'name'> => {
  const { name, service, usesAliases } = container
  const links = dockerLinks(container, assignments)
  return {
    address: ipv4_address,
    address6: ipv6_address,
    aliases: [name, ...(usesAliases ? [service, ...aliases] : [])],
    ...(links.length > 0 && { links }),
  }
}

const dockerLinks = (
  { project, spec }: ServiceContainer,
  assignments: HostAssignments,
): string[] => [
  ...(spec.networking?.links ?? []).flatMap(({ service, alias }) => {
    const target = assignments[project]?.services[service]
    if (!target) return []
    return target.numbers.map(
      (number) => `${replicaName({ project, service, number, spec: target.spec })}:${alias}`,
    )
  }),
  ...externalLinks(spec),
]

const externalLinks = ({ networking }: ServiceSpec): string[] =>
  (networking?.external_links ?? []).map(({ container, alias }) => `${container}:${alias}`)

/**
 * Docker answers for an alias before it asks the router, and knows only this host's containers. So
 * a name is an alias only if it stands for no virtual address and for no other service.
 */
const clusterAliases = (
  { network, aliases }: NetworkAttachment,
  container: ServiceContainer,
  assignments: HostAssignments,
): string[] => {
  const { name, service, spec, usesAliases } = container
  if (!usesAliases || spec.networking?.addressing !== 'direct') return []
  const shared = namesOfOtherServices(network.name, container, assignments)
  return [name, service, ...aliases].filter((alias) => !shared.has(alias.toLowerCase()))
}

const namesOfOtherServices = (
  networkName: string,
  self: ServiceContainer,
  assignments: HostAssignments,
): Set<string> => {
  const names = Object.entries(assignments).flatMap(([project, { services }]) =>
    Object.entries(services).flatMap(([service, { spec }]) => {
      const attachment = spec.networking?.attachments.find(
        ({ network }) => network.name === networkName,
      )
      const isSelf = project === self.project && service === self.service
      return attachment && !isSelf ? [service, ...attachment.aliases] : []
    }),
  )
  return new Set(names.map((name) => name.toLowerCase()))
}
