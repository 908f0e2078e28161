// What DNS answers to each container on this host.

import {
  addressLabel,
  CONSUL_ZONE,
  consulDnsNames,
  consulServiceName,
  DATACENTER,
} from '../../cluster/catalog/consul/names.ts'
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
import { selectBackends } from './select-endpoints.ts'
import {
  answersForService,
  byPrecedence,
  findAttachment,
  listAddresses,
  type NetworksByName,
} from './services.ts'
import type { TopologyEndpoint, TopologyNetwork, TopologyService } from './topology.ts'
import { type DnsClient, findZoneNames } from './zone-names.ts'

/** The containers of one project with the same networks share a view. */
type Audience = DnsClient & Pick<DnsView, 'otherNames'>

type LocalContainer = { service: TopologyService; endpoint: TopologyEndpoint }

/** Views for the local containers, and one for the rest of each subnet. */
export const planDnsViews = (
  services: readonly TopologyService[],
  networks: NetworksByName,
  context: RouterContext,
): DnsView[] => {
  const byNetwork = new Map<string, NetworkNames>()
  const ofNetwork = (name: string): NetworkNames => {
    const names = byNetwork.get(name) ?? findNetworkNames(name, services)
    byNetwork.set(name, names)
    return names
  }

  const toView = (audience: Audience, containers: readonly LocalContainer[]): DnsView => {
    const own = audience.networks.map(({ name }) => ofNetwork(name))
    const zone = findZoneNames(audience, services, context)
    const names = overlayTables([...own.map(({ names }) => names), zone])
    const overrides = containers.map(({ service, endpoint }) => ({
      clients: Object.values(endpoint.addresses).flatMap(listAddresses),
      records: toRecords(
        overlayTables([
          findLinks(service, audience, services),
          findExternalLinks(service, names),
          findOwnNames(service, endpoint, audience, ofNetwork),
        ]),
      ),
    }))
    return {
      clients: overrides.flatMap(({ clients }) => clients),
      records: toRecords(names),
      overrides,
      ...(context.hasConsulNames && { locations: findConsulLocations(audience, services) }),
      pointers: own.flatMap(({ pointers }) => pointers),
      otherNames: audience.otherNames,
    }
  }

  const subnetView = (network: TopologyNetwork): DnsView => ({
    ...toView({ networks: [network], otherNames: otherNames([network]) }, []),
    clients: [network.subnet, network.subnet6].filter((subnet) => subnet !== undefined),
  })

  return [
    ...[...networks.values()].filter(({ name }) => context.dockerIds.has(name)).map(subnetView),
    ...groupByAudience(services, networks).map(([audience, members]) => toView(audience, members)),
  ]
}

const groupByAudience = (
  services: readonly TopologyService[],
  networks: NetworksByName,
): [Audience, LocalContainer[]][] => {
  const groups = new Map<string, [Audience, LocalContainer[]]>()
  for (const service of services) {
    for (const endpoint of service.endpoints.filter(({ location }) => location === 'local')) {
      const attached = Object.keys(endpoint.addresses).flatMap((name) => networks.get(name) ?? [])
      if (attached.length === 0) continue
      const audience: Audience = {
        project: service.project,
        networks: byPrecedence(attached, service),
        otherNames: service.hasOwnDns ? 'refuse' : otherNames(attached, service.hasOtherUplink),
      }
      const key = JSON.stringify(audience)
      groups.set(key, [audience, [...(groups.get(key)?.[1] ?? []), { service, endpoint }]])
    }
  }
  return [...groups.values()]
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
        .flatMap((form): NameEntry[] => {
          const shared = names.get(form) ?? []
          const others = shared.filter((address) => !replaced.includes(address))
          const isSame = others.length === shared.length && own.every((ip) => shared.includes(ip))
          return isSame ? [] : [[form, [...others, ...own]]]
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

// The SRV records of `NAME.service.consul` in replicas.

/** For the services on a network of the client. */
const findConsulLocations = (
  client: DnsClient,
  services: readonly TopologyService[],
): NonNullable<DnsView['locations']> =>
  services.flatMap((service) => {
    const shared = client.networks.find(({ name }) => findAttachment(service, name))
    const { firstPort: port } = service
    if (!shared || port === undefined) return []
    const name = consulServiceName(service)
    const names = [name, `_${name}._tcp`].flatMap(consulDnsNames)
    return selectBackends(service.endpoints.filter(answersForService)).flatMap(({ addresses }) => {
      const address = addresses[shared.name]?.ipv4
      if (address === undefined) return []
      return {
        names,
        port,
        target: `${addressLabel(address)}.${DATACENTER}.${CONSUL_ZONE}`,
        address,
      }
    })
  })
