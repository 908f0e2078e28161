// The form in which the outputs read the replicas: by service, and with their hosts.
import { memoizeFrozen } from '../../../lib/memoize.ts'
import { ZONE } from '../node-names.ts'
import { indexById } from './replica-catalog.ts'
import type { CatalogHost, CatalogReplica, CatalogService, ReplicaListing } from './schema.ts'

export type ReplicaEntry = { replica: CatalogReplica; host: CatalogHost | undefined }

export type ServiceEntry = { service: CatalogService; replicas: readonly ReplicaEntry[] }

export const listServiceEntries = memoizeFrozen(
  ({ hosts, services, replicas }: ReplicaListing): readonly ServiceEntry[] => {
    const hostsById = indexById(hosts)
    const groups = new Map(services.map(({ id }) => [id, [] as ReplicaEntry[]]))
    for (const replica of replicas)
      groups.get(replica.service)?.push({ replica, host: hostsById.get(replica.host ?? '') })
    return services.map((service) => ({ service, replicas: groups.get(service.id) ?? [] }))
  },
)

export const isReady = ({ replica }: ReplicaEntry): boolean => replica.health === 'ready'

/** `web.shop`. */
export const qualifiedName = ({ project, name }: { project: string; name: string }): string =>
  `${name}.${project}`

/** `web.shop.serf`. */
export const serviceDnsName = (service: { project: string; name: string }): string =>
  `${qualifiedName(service)}.${ZONE}`.toLowerCase()

/** `2.web.shop.serf`. */
export const replicaDnsName = (service: CatalogService, { instance }: CatalogReplica): string =>
  `${instance.toLowerCase()}.${serviceDnsName(service)}`

/** The services that `web.shop`, `web.shop.serf` or `web` means. The last may be in several projects. */
export const matchServices = <Entry extends { service: { project: string; name: string } }>(
  entries: readonly Entry[],
  name: string,
): Entry[] => {
  const qualified = entries.filter(
    ({ service }) => name === qualifiedName(service) || name === serviceDnsName(service),
  )
  return qualified.length > 0 ? qualified : entries.filter(({ service }) => service.name === name)
}

export const findServices = (listing: ReplicaListing, name: string): ServiceEntry[] =>
  matchServices(listServiceEntries(listing), name)

/** Its address on the first of `networks` on which it has one. */
export const addressOn = (
  { addresses }: CatalogReplica,
  networks: readonly string[],
): string | undefined => addresses[networks.find((name) => Object.hasOwn(addresses, name)) ?? '']
