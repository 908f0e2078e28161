// What DNS answers to each container on this host.
import type { DnsRecord, DnsView } from '../router/router-config.ts'
import {
  type NameEntry,
  type NameTable,
  normalizeName,
  overlayTables,
  toNameTable,
} from './name-table.ts'
import {
  findNetworkNames,
  type NetworkNames,
  qualifiedName,
  resolveService,
  serviceNamesOn,
} from './network-names.ts'
import type { RouterContext } from './router-context.ts'
import {
  answersForService,
  findAttachment,
  listAddresses,
  type NetworksByName,
} from './services.ts'
import type { TopologyEndpoint, TopologyNetwork, TopologyService } from './topology.ts'
import { type DnsClient, findZoneNames } from './zone-names.ts'

/** What all containers of one project with the same networks see. */
type SharedNames = NetworkNames & { records: readonly DnsRecord[] }

/** One view for each local container, and one for the rest of each subnet. */
export const planDnsViews = (
  services: readonly TopologyService[],
  networks: NetworksByName,
  context: RouterContext,
): DnsView[] => {
  const ofNetwork = cacheByKey((name: string) => findNetworkNames(name, services), String)
  const ofClient = cacheByKey(
    (client: DnsClient): SharedNames => {
      const own = client.networks.map(({ name }) => ofNetwork(name))
      const zone = findZoneNames(client, services, networks, context)
      const names = overlayTables([...own.map(({ names }) => names), zone])
      return { names, records: toRecords(names), pointers: own.flatMap(({ pointers }) => pointers) }
    },
    ({ project, networks }) => JSON.stringify([project, networks.map(({ name }) => name)]),
  )

  const containerView = (service: TopologyService, endpoint: TopologyEndpoint): DnsView[] => {
    const attached = Object.keys(endpoint.addresses).flatMap((name) => networks.get(name) ?? [])
    if (attached.length === 0) return []
    const client = { project: service.project, networks: byPrecedence(attached, service) }
    const { names, records, pointers } = ofClient(client)
    const overrides = overlayTables([
      findLinks(service, client, services),
      findExternalLinks(service, names),
      findOwnNames(service, endpoint, client, ofNetwork),
    ])
    return [
      {
        clients: Object.values(endpoint.addresses).flatMap(listAddresses),
        records: [...toRecords(overrides), ...records.filter(({ name }) => !overrides.has(name))],
        pointers,
        otherNames: service.hasOwnDns ? 'refuse' : otherNames(attached, service.hasOtherUplink),
      },
    ]
  }

  const subnetView = (network: TopologyNetwork): DnsView => {
    const { records, pointers } = ofClient({ networks: [network] })
    const clients = [network.subnet, network.subnet6].filter((subnet) => subnet !== undefined)
    return { clients, records, pointers, otherNames: otherNames([network]) }
  }

  return [
    ...[...networks.values()].filter(({ name }) => context.dockerIds.has(name)).map(subnetView),
    ...services.flatMap((service) =>
      service.endpoints
        .filter(({ location }) => location === 'local')
        .flatMap((endpoint) => containerView(service, endpoint)),
    ),
  ]
}

/** The order in which Docker searches a container's networks for a name. */
const byPrecedence = (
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

/** A forwarded query would be a way out of an internal network. */
const otherNames = (
  networks: readonly TopologyNetwork[],
  hasOtherUplink = false,
): DnsView['otherNames'] =>
  hasOtherUplink || networks.some(({ isInternal }) => !isInternal) ? 'forward' : 'nxdomain'

/** As in Docker, a link works only on a common network. */
const findLinks = (
  { project, links }: TopologyService,
  { networks }: DnsClient,
  services: readonly TopologyService[],
): NameTable =>
  toNameTable(
    links.flatMap(({ service, alias }): NameEntry[] => {
      const target = services.find((other) => other.project === project && other.name === service)
      const shared = target && networks.find(({ name }) => findAttachment(target, name))
      return shared ? [[alias, resolveService(target, shared.name)]] : []
    }),
  )

const findExternalLinks = ({ externalLinks = [] }: TopologyService, names: NameTable): NameTable =>
  toNameTable(
    externalLinks.map(({ container, alias }) => [alias, names.get(normalizeName(container)) ?? []]),
  )

/**
 * Inside a container its service's names are its own address, so that a program can bind to them.
 * `tasks.NAME` and the names of a `dnsrr` service remain lists, which include the container even
 * before it is known to run.
 */
const findOwnNames = (
  service: TopologyService,
  endpoint: TopologyEndpoint,
  { networks }: DnsClient,
  ofNetwork: (name: string) => NetworkNames,
): NameTable => {
  if (!answersForService(endpoint)) return new Map()
  const tables = networks.map(({ name: network }, index) => {
    const { names } = ofNetwork(network)
    const earlier = networks.slice(0, index).map(({ name }) => ofNetwork(name).names)
    const own = listAddresses(endpoint.addresses[network])
    const withOwn = (name: string, replaced: readonly string[]): NameEntry[] =>
      [name, qualifiedName(name, network)]
        .filter((form) => !earlier.some((table) => table.has(form)))
        .map((form) => {
          const others = names.get(form)?.filter((address) => !replaced.includes(address)) ?? []
          return [form, [...others, ...own]]
        })
    const replaced = service.addressing === 'dnsrr' ? [] : resolveService(service, network)
    return toNameTable(
      [...new Set(serviceNamesOn(service, network))].flatMap((name) => [
        ...withOwn(name, replaced),
        ...withOwn(`tasks.${name}`, []),
      ]),
    )
  })
  return overlayTables(tables)
}

const toRecords = (names: NameTable): DnsRecord[] =>
  [...names].map(([name, addresses]) => ({ name, addresses }))

const cacheByKey = <In, Out>(compute: (input: In) => Out, toKey: (input: In) => string) => {
  const results = new Map<string, Out>()
  return (input: In): Out => {
    const key = toKey(input)
    const result = results.get(key) ?? compute(input)
    results.set(key, result)
    return result
  }
}
