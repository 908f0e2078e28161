// The names on one network: those that Docker would answer if all containers ran on one host.
import type { DnsView } from '../router/router-config.ts'
import {
  type NameEntry,
  type NameTable,
  normalizeName,
  overlayTables,
  toNameTable,
} from './name-table.ts'
import { selectListed, selectNamed } from './select-endpoints.ts'
import { answersForService, findAttachment, listAddresses } from './services.ts'
import type { TopologyEndpoint, TopologyService } from './topology.ts'

export type NetworkNames = { names: NameTable; pointers: DnsView['pointers'] }

export const findNetworkNames = (
  network: string,
  services: readonly TopologyService[],
): NetworkNames => {
  const plain = toNameTable(services.flatMap((service) => listPlainNames(service, network)))
  const tasks = toNameTable(services.flatMap((service) => listTaskNames(service, network)))
  const names = overlayTables([plain, tasks])
  return {
    names: overlayTables([names, qualifyNames(names, network)]),
    pointers: services.flatMap((service) => listPointers(service, network)),
  }
}

/** The service's name and its aliases. Empty if it is not on the network. */
export const serviceNamesOn = (service: TopologyService, network: string): string[] => {
  const attachment = findAttachment(service, network)
  return attachment ? [service.name, ...attachment.aliases].map(normalizeName) : []
}

/**
 * What the service's name resolves to. Its own address resolves even while no container runs: nginx,
 * for one, does not start if a name is unknown.
 */
export const resolveService = (service: TopologyService, network: string): string[] => {
  const attachment = findAttachment(service, network)
  if (!attachment) return []
  const own = service.addressing === 'dnsrr' ? [] : listAddresses(attachment.address)
  if (service.addressing === 'virtual') return own
  return [...new Set([...own, ...listContainers(service, network)])]
}

export const qualifiedName = (name: string, network: string): string =>
  normalizeName(`${name}.${network}`)

const qualifyNames = (names: NameTable, network: string): NameTable =>
  new Map([...names].map(([name, addresses]) => [qualifiedName(name, network), addresses]))

const listContainers = ({ endpoints }: TopologyService, network: string): string[] =>
  addressesOn(selectListed(attachedTo(endpoints, network).filter(answersForService)), network)

const listPlainNames = (service: TopologyService, network: string): NameEntry[] => {
  const serviceNames = serviceNamesOn(service, network)
  const addresses = resolveService(service, network)
  const containers = new Map<string, TopologyEndpoint[]>()
  for (const endpoint of attachedTo(service.endpoints, network)) {
    for (const name of endpoint.names.map(normalizeName)) {
      // A `container_name` or `hostname` often repeats the service's name.
      if (!serviceNames.includes(name))
        containers.set(name, [...(containers.get(name) ?? []), endpoint])
    }
  }
  return [
    ...serviceNames.map((name): NameEntry => [name, addresses]),
    ...[...containers].map(
      ([name, endpoints]): NameEntry => [name, addressesOn(selectNamed(endpoints), network)],
    ),
  ]
}

const listTaskNames = (service: TopologyService, network: string): NameEntry[] => {
  const addresses = listContainers(service, network)
  return serviceNamesOn(service, network).map((name) => [`tasks.${name}`, addresses])
}

/** As in Docker, an address leads back to `CONTAINER.NETWORK`. */
const listPointers = (service: TopologyService, network: string): DnsView['pointers'] => {
  const names = new Map<string, string>()
  for (const address of listAddresses(findAttachment(service, network)?.address))
    names.set(address, service.name)
  for (const {
    addresses,
    names: [name = service.name],
  } of service.endpoints) {
    for (const address of listAddresses(addresses[network])) names.set(address, name)
  }
  return [...names].map(([address, name]) => ({ address, name: qualifiedName(name, network) }))
}

const attachedTo = (endpoints: readonly TopologyEndpoint[], network: string): TopologyEndpoint[] =>
  endpoints.filter(({ addresses }) => addresses[network] !== undefined)

const addressesOn = (endpoints: readonly TopologyEndpoint[], network: string): string[] =>
  endpoints.flatMap(({ addresses }) => listAddresses(addresses[network]))
