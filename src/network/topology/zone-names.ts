// The names in the zone `serf`: roles, and `SERVICE.PROJECT.serf`.

import {
  consulDnsNames,
  consulServiceName,
  toConsulName,
} from '../../cluster/catalog/consul/names.ts'
import { serviceDnsName } from '../../cluster/catalog/replicas/service-entries.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import { type NameEntry, type NameTable, overlayTables, toNameTable } from './name-table.ts'
import { resolveService } from './network-names.ts'
import type { RouterContext } from './router-context.ts'
import { findAttachment, zoneNamesOf } from './services.ts'
import type { TopologyNetwork, TopologyService } from './topology.ts'

/** The DNS client. A container that a user has attached belongs to no project. */
export type DnsClient = {
  project?: string
  /** In order of precedence. */
  networks: readonly TopologyNetwork[]
}

/**
 * Includes the short forms that legacy replicas get from their search domains, `PROJECT.serf` and
 * `serf`.
 */
export const findZoneNames = (
  client: DnsClient,
  services: readonly TopologyService[],
  context: RouterContext,
): NameTable => {
  const ofServices = services.flatMap((service) => {
    const addresses = resolveZoneName(service, client, context)
    return zoneNamesOf(service).map((name): NameEntry => [name, addresses])
  })
  const ownLegacy: NameEntry[] = []
  const others: NameEntry[] = []
  for (const { key, project, names, networks: only } of context.proxyTargets) {
    const isOwn = project !== undefined && project === client.project
    const addresses = findExportAddress(
      key,
      isOwn || only ? client.networks : uplinks(client),
      context,
    )
    ;(isOwn ? ownLegacy : others).push(...names.map((name): NameEntry => [name, addresses]))
  }
  const names = toNameTable([...ofServices, ...ownLegacy, ...others])
  const bareNames = withoutSuffix(toNameTable(ownLegacy), `.${client.project}.serf`)
  const consulNames = context.hasConsulNames
    ? [findConsulNames(client, services, names, context)]
    : []
  return overlayTables([names, bareNames, withoutSuffix(names, '.serf'), ...consulNames])
}

/** `shop-web.service.consul` and `ROLE.service.consul`, with the address that balances over all instances. */
const findConsulNames = (
  client: DnsClient,
  services: readonly TopologyService[],
  names: NameTable,
  { proxyTargets }: RouterContext,
): NameTable => {
  const ofServices = services.map((service): NameEntry => {
    const shared = client.networks.find(({ name }) => findAttachment(service, name))
    const addresses = shared
      ? resolveService(service, shared.name)
      : names.get(serviceDnsName(service))
    return [consulServiceName(service), addresses ?? []]
  })
  const ofRoles = proxyTargets.flatMap(({ key, names: [first = ''] }): NameEntry[] => {
    const role = /^role all\.(.*)/.exec(key)?.[1]
    return role === undefined ? [] : [[toConsulName(role), names.get(first) ?? []]]
  })
  return toNameTable(
    [...ofServices, ...ofRoles].flatMap(([name, addresses]) =>
      consulDnsNames(name).map((each): NameEntry => [each, addresses]),
    ),
  )
}

const resolveZoneName = (
  service: TopologyService,
  client: DnsClient,
  context: RouterContext,
): string[] => {
  const shared = client.networks.find(({ name }) => findAttachment(service, name))
  if (shared) return resolveService(service, shared.name)
  return findExportAddress(serviceKeyOf(service), uplinks(client), context)
}

const uplinks = ({ networks }: DnsClient): TopologyNetwork[] =>
  networks.filter(({ isInternal }) => !isInternal)

const findExportAddress = (
  key: string,
  networks: readonly TopologyNetwork[],
  { exports }: RouterContext,
): string[] => networks.flatMap(({ name }) => exports[name]?.[key] ?? []).slice(0, 1)

const withoutSuffix = (names: NameTable, suffix: string): NameTable =>
  new Map([...names].map(([name, addresses]) => [name.slice(0, -suffix.length), addresses]))
