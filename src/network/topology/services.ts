// Rules about one service of the topology.
import { NODES } from '../../lib/replica-key.ts'
import type {
  Addresses,
  TopologyAttachment,
  TopologyEndpoint,
  TopologyNetwork,
  TopologyService,
} from './topology.ts'

export type NetworksByName = ReadonlyMap<string, TopologyNetwork>

export const listAddresses = (addresses: Addresses | undefined): string[] =>
  [addresses?.ipv4, addresses?.ipv6].filter((address) => address !== undefined)

export const findAttachment = (
  { attachments }: TopologyService,
  network: string,
): TopologyAttachment | undefined => attachments.find((other) => other.network === network)

/** The network through which other projects and nodes reach the service, if any may. */
export const findExportNetwork = (
  { attachments, reachableFrom }: TopologyService,
  networks: NetworksByName,
): string | undefined => {
  const usual = attachments.find(
    ({ network, isDefault }) => isDefault && networks.get(network)?.isInternal === false,
  )
  if (!reachableFrom) return usual?.network
  return reachableFrom.length > 0 ? (usual ?? attachments[0])?.network : undefined
}

/** `caller` is a project, or undefined for nodes. A service that 1.18.0 has stored has no list, and is open until its next `up`. */
export const admits = (callers: readonly string[] | undefined, caller: string | undefined) =>
  callers?.some((each) => {
    if (each === NODES || caller === undefined) return each === NODES && caller === undefined
    return each.endsWith('*') ? caller.startsWith(each.slice(0, -1)) : each === caller
  }) ?? true

/** Each caller is a project, or undefined for nodes. Projects that share a network share its addresses. */
export const isExportedToAll = (
  service: TopologyService,
  callers: readonly (string | undefined)[],
  networks: NetworksByName,
): boolean =>
  findExportNetwork(service, networks) !== undefined &&
  callers.every((caller) => admits(service.reachableFrom, caller))

/** An alias may hold any text, but these names also go into a hosts file, which has no quoting. */
const PLAIN_NAME = /^[\w.-]+$/

/** `db.shop.serf`, and the same for each alias that is a plain name. */
export const serviceZoneNames = (project: string, names: readonly string[]): string[] =>
  [...new Set(names.map((name) => `${name}.${project}.serf`.toLowerCase()))].filter((name) =>
    PLAIN_NAME.test(name),
  )

export const zoneNamesOf = ({ project, name, attachments }: TopologyService): string[] =>
  serviceZoneNames(project, [name, ...attachments.flatMap(({ aliases }) => aliases)])

export const answersForService = ({ oneOff }: TopologyEndpoint): boolean =>
  oneOff?.usesAliases ?? true

/** The order in which Docker searches a container's networks for a name. The first has its default route. */
export const byPrecedence = (
  networks: readonly TopologyNetwork[],
  service: TopologyService,
): TopologyNetwork[] => {
  const priority = (name: string): number => findAttachment(service, name)?.gatewayPriority ?? 0
  return networks.toSorted(
    (a, b) =>
      priority(b.name) - priority(a.name) ||
      Number(a.isInternal) - Number(b.isInternal) ||
      Number(b.subnet6 !== undefined) - Number(a.subnet6 !== undefined) ||
      (a.name < b.name ? -1 : 1),
  )
}

/** The networks of a container in the order in which outsiders and the node prefer them. */
export const listEntryNetworks = (
  service: TopologyService,
  { addresses }: TopologyEndpoint,
  networks: NetworksByName,
): TopologyNetwork[] =>
  byPrecedence(
    Object.keys(addresses).flatMap((name) => networks.get(name) ?? []),
    service,
  ).sort((a, b) => Number(a.isInternal) - Number(b.isInternal))
