// The Docker networks that a host's assignments ask for. Pure.
import type { IpamConfig, NetworkCreateOptions } from '../../drivers/docker/api/networks.ts'
import { stableHash } from '../../lib/hash.ts'
import { overlaps } from '../../lib/ip.ts'
import type { NetworkDefinition, NetworkLayout } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import type { HostAssignments, ServiceAssignment } from '../replicas/assignments.ts'

export type DesiredNetwork = {
  name: string
  scope: NetworkDefinition['scope']
  options: NetworkCreateOptions
  /** Changes if, and only if, the network must be recreated. */
  configHash: string
  /** Why it must not be created on this host. */
  problem?: string | undefined
}

type FileIpamConfig = NonNullable<NetworkDefinition['ipam']>['config'][number]

export const COMPOSE_PROJECT_LABEL = 'com.docker.compose.project'

/** A name is listed once for each service that needs it, and their definitions may differ. */
export const desiredNetworks = (assignments: HostAssignments): DesiredNetwork[] =>
  Object.entries(assignments).flatMap(([project, { services }]) =>
    Object.values(services)
      .filter(needsNetworks)
      .flatMap(({ spec, networks }) =>
        (spec.networking?.attachments ?? []).flatMap(({ network }) => {
          if (network.scope === 'host') return network.external ? [] : toDesired(project, network)
          const assigned = networks?.[network.name]
          if (!assigned) return []
          const { definition, layout, isUnusable, problem } = assigned
          return { ...toDesired(project, definition, layout), ...(isUnusable && { problem }) }
        }),
      ),
  )

/** The networks of a deleted service stay only for as long as its containers do. */
const needsNetworks = ({ needsNetworks, numbers, deletion }: ServiceAssignment): boolean =>
  deletion === undefined && (needsNetworks === true || numbers.length > 0)

const toDesired = (
  project: string,
  definition: NetworkDefinition,
  layout?: NetworkLayout,
): DesiredNetwork => {
  const { name, scope } = definition
  const options = toCreateOptions(definition, layout)
  // Compose's labels differ between projects that define the same network.
  const ownLabels = Object.entries(definition.labels).filter(
    ([key]) => !key.startsWith('com.docker.compose.'),
  )
  const configHash = stableHash({ ...options, labels: Object.fromEntries(ownLabels) })
  const labels = {
    [COMPOSE_PROJECT_LABEL]: project,
    ...definition.labels,
    [LABEL.network]: configHash,
  }
  return { name, scope, options: { ...options, labels }, configHash }
}

const toCreateOptions = (
  { driver, internal, attachable, enable_ipv4, enable_ipv6, options, ipam }: NetworkDefinition,
  layout?: NetworkLayout,
): NetworkCreateOptions => {
  const configs = ipam?.config ?? []
  const Config = layout ? layoutConfigs(layout, configs) : configs.map(toIpamConfig)
  const enableIpv6 = layout ? layout.ipv6 !== undefined : enable_ipv6
  return {
    driver,
    internal,
    options,
    // The router's answers depend on who asks.
    ...(layout && { needsDirectDns: true }),
    ...(attachable && { attachable }),
    ...(enable_ipv4 !== undefined && { enableIpv4: enable_ipv4 }),
    ...(enableIpv6 !== undefined && { enableIpv6 }),
    ...((ipam || layout) && {
      ipam: {
        Driver: ipam?.driver ?? 'default',
        ...(ipam?.options && { Options: ipam.options }),
        Config,
      },
    }),
  }
}

/** The layout decides on subnets and gateways. The file adds what else it says about them. */
const layoutConfigs = (
  { subnet, gateway, dockerRange, ipv6 }: NetworkLayout,
  configs: readonly FileIpamConfig[],
): IpamConfig[] => {
  const inFile = (cidr: string) => configs.find(({ subnet }) => subnet && overlaps(subnet, cidr))
  return [
    { ...inFile(subnet), subnet, gateway, ip_range: dockerRange },
    ...(ipv6 ? [{ ...inFile(ipv6.subnet), ...ipv6 }] : []),
  ].map(toIpamConfig)
}

const toIpamConfig = ({
  subnet,
  gateway,
  ip_range,
  aux_addresses,
}: FileIpamConfig): IpamConfig => ({
  ...(subnet && { Subnet: subnet }),
  ...(gateway && { Gateway: gateway }),
  ...(ip_range && { IPRange: ip_range }),
  ...(aux_addresses && { AuxiliaryAddresses: aux_addresses }),
})
