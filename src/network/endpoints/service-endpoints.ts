// How a node's children reach Compose services on any host: each service and each replica has a
// virtual address, from which the node's proxy connects to the proxies of the hosts that run them.
import type { CatalogHost, ReplicaListing } from '../../cluster/catalog/replicas/schema.ts'
import {
  findServices,
  isReady,
  listServiceEntries,
  type ReplicaEntry,
  replicaDnsName,
  type ServiceEntry,
} from '../../cluster/catalog/replicas/service-entries.ts'
import { stableHash } from '../../lib/hash.ts'
import { toReplicaKey } from '../../lib/replica-key.ts'
import { type AddressesByKey, assignAddresses } from '../topology/assign-addresses.ts'
import { proxyKey } from '../topology/proxy-backends.ts'
import { replicaProxyId } from '../topology/proxy-routes.ts'
import { serviceZoneNames } from '../topology/services.ts'
import type { Backend, ProxyRoute } from './endpoint.ts'
import { SERVICE_SUBNET } from './virtual-addresses.ts'

/** `key` is the id of a service or of a replica. */
export type ServiceEndpoint = ProxyRoute & { key: string; names: readonly string[] }

export type ServiceEndpointContext = {
  /** The names in `needs` and `wants`, which resolve as they are written. */
  dependencies: readonly string[]
  /** In lower case. A role keeps its name. */
  roles: ReadonlySet<string>
  /** The host's node on this machine already provides `SERVICE.PROJECT.serf`. */
  hasLocalHost: boolean
  /** The addresses of the previous endpoints, which programs may have cached. */
  known: AddressesByKey
}

type UnaddressedEndpoint = Omit<ServiceEndpoint, 'virtualAddress'>

/** Only exported services have endpoints: the proxy must not be a way around isolation. */
export const resolveServiceEndpoints = (
  listing: ReplicaListing,
  context: ServiceEndpointContext,
): ServiceEndpoint[] => {
  const endpoints = listServiceEntries(listing)
    .filter(({ service }) => service.exported)
    .flatMap((entry) => [
      toServiceEndpoint(entry, listNames(entry, listing, context)),
      ...toReplicaEndpoints(entry),
    ])
    .filter(({ names }) => names.length > 0)
  const keys = endpoints.map(({ key }) => key)
  const addresses = assignAddresses(keys, SERVICE_SUBNET, context.known)
  return endpoints.flatMap((endpoint) => {
    const virtualAddress = addresses[endpoint.key]
    return virtualAddress === undefined ? [] : { ...endpoint, virtualAddress }
  })
}

const listNames = (
  entry: ServiceEntry,
  listing: ReplicaListing,
  { dependencies, roles, hasLocalHost }: ServiceEndpointContext,
): string[] => {
  const { project, name, aliases } = entry.service
  const meansOnlyThis = (dependency: string): boolean => {
    const [first, second] = findServices(listing, dependency)
    return first?.service.id === entry.service.id && second === undefined
  }
  const names = [
    ...(hasLocalHost ? [] : serviceZoneNames(project, [name, ...aliases])),
    ...dependencies.filter((each) => !each.endsWith('.serf') && meansOnlyThis(each)),
  ]
  return names.filter((each) => !roles.has(each.toLowerCase().replace(/\.serf$/, '')))
}

/** Without a ready replica, those that run get the connections: one may answer before it is healthy. */
const toServiceEndpoint = (
  { service, replicas }: ServiceEntry,
  names: readonly string[],
): UnaddressedEndpoint => {
  const ready = replicas.filter(isReady)
  const counts = new Map<CatalogHost | undefined, number>()
  for (const { host } of ready.length > 0 ? ready : replicas)
    counts.set(host, (counts.get(host) ?? 0) + 1)
  return {
    key: service.id,
    names,
    backends: [...counts].flatMap(([host, weight]) => toBackend(host, weight)),
    ports: new Map(),
    service: { id: stableHash(proxyKey(service)), isRemote: true },
  }
}

/** A replica on the legacy network has no name of its own. */
const toReplicaEndpoints = ({ service, replicas }: ServiceEntry): UnaddressedEndpoint[] =>
  (service.networks.length > 0 ? replicas : []).map(({ replica, host }: ReplicaEntry) => ({
    key: replica.id,
    names: [replicaDnsName(service, replica)],
    backends: toBackend(host),
    ports: new Map(),
    service: { id: replicaProxyId(toReplicaKey(service.id, replica.number)), isRemote: true },
  }))

const toBackend = (host: CatalogHost | undefined, weight = 1): Backend[] =>
  host?.state === 'up' && host.address && host.proxy_port
    ? [{ id: host.member, ip: host.address, port: host.proxy_port, isRemoteProxy: true, weight }]
    : []

/** By the id of a service or replica. */
export const toVirtualAddresses = (endpoints: readonly ServiceEndpoint[]): AddressesByKey =>
  Object.fromEntries(endpoints.map(({ key, virtualAddress }) => [key, virtualAddress]))

/** In the format of a hosts file. */
export const renderServiceHosts = (endpoints: readonly ServiceEndpoint[]): string =>
  endpoints.map(({ virtualAddress, names }) => `${virtualAddress} ${names.join(' ')}\n`).join('')
