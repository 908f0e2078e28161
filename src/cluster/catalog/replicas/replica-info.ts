// Services and replicas as users get them: from the HTTP API, in the JSON file and in handlers.
import { memoizeFrozen } from '../../../lib/memoize.ts'
import type { Ports } from '../node-info.ts'
import {
  type CatalogService,
  HOST_NETWORK,
  type ReplicaHealth,
  type ReplicaListing,
} from './schema.ts'
import {
  addressOn,
  isReady,
  listServiceEntries,
  type ReplicaEntry,
  replicaDnsName,
  serviceDnsName,
} from './service-entries.ts'

export type ServiceInfo = Readonly<{
  project: string
  name: string
  wanted: number
  ready: number
  dns_name?: string
}>

export type ReplicaInfo = Readonly<{
  id: string
  project: string
  service: string
  number: number
  host?: string
  health: ReplicaHealth
  reason?: string
  address?: string
  addresses: Readonly<Record<string, string>>
  dns_name?: string
  ports: Ports
  labels: Readonly<Record<string, string>>
}>

export type ReplicaInfos = { services: readonly ServiceInfo[]; replicas: readonly ReplicaInfo[] }

export const toReplicaInfos = memoizeFrozen((listing: ReplicaListing): ReplicaInfos => {
  const entries = listServiceEntries(listing)
  return {
    services: entries.map(({ service, replicas }) => ({
      project: service.project,
      name: service.name,
      wanted: service.wanted,
      ready: replicas.filter(isReady).length,
      ...(service.exported && { dns_name: serviceDnsName(service) }),
    })),
    replicas: entries.flatMap(({ service, replicas }) =>
      replicas.map((entry) => toReplicaInfo(service, entry)),
    ),
  }
})

export const toReplicaInfo = (
  service: CatalogService,
  { replica, host }: ReplicaEntry,
): ReplicaInfo => {
  const { id, number, health, reason, addresses } = replica
  const address = addressOn(replica, [...service.networks, HOST_NETWORK])
  return {
    id,
    project: service.project,
    service: service.name,
    number,
    ...(host && { host: host.name }),
    health,
    ...(reason !== undefined && { reason }),
    ...(address !== undefined && { address }),
    addresses,
    ...(service.exported && { dns_name: replicaDnsName(service, replica) }),
    ports: Object.fromEntries(
      service.ports.map(({ number, protocol }) => [`${number}/${protocol}`, [`${number}`]]),
    ),
    labels: service.labels,
  }
}
