// Rules about one service of the topology.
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

/** The network through which other projects and nodes reach the service, if they may. */
export const findExportedAttachment = (
  { attachments }: TopologyService,
  networks: NetworksByName,
): TopologyAttachment | undefined =>
  attachments.find(
    ({ network, isDefault }) => isDefault && networks.get(network)?.isInternal === false,
  )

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
