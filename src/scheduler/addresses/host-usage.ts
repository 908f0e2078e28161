// Indexes of a host's endpoints and claims. Each network asks about them in each pass.

import { memoizeByKey } from '../../lib/memoize.ts'
import { replicaService } from '../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import type { Claims, HostRecord } from '../state.ts'

const NO_ENDPOINTS: readonly ContainerEndpoint[] = []
const NO_ADDRESSES: ReadonlyMap<string, ContainerEndpoint> = new Map()

const indexEndpoints = memoizeByKey((endpoints: readonly ContainerEndpoint[]) => {
  const byNetwork = new Map<string, Map<string, ContainerEndpoint>>()
  const byService = new Map<string, ContainerEndpoint[]>()
  for (const endpoint of endpoints) {
    const ofService = byService.get(endpoint.service) ?? []
    ofService.push(endpoint)
    byService.set(endpoint.service, ofService)
    for (const [name, { ipv4 }] of Object.entries(endpoint.addresses)) {
      byNetwork.set(name, (byNetwork.get(name) ?? new Map()).set(ipv4, endpoint))
    }
  }
  return { byNetwork, byService }
})

const countClaims = memoizeByKey((claims: Claims) => {
  const counts = new Map<string, number>()
  for (const [key, { phase }] of Object.entries(claims)) {
    const serviceKey = replicaService(key)
    if (phase !== 'releasing') counts.set(serviceKey, (counts.get(serviceKey) ?? 0) + 1)
  }
  return counts
})

/** The host's containers on a network, by IPv4 address. */
export const heldAddresses = (host: HostRecord, network: string) =>
  indexEndpoints(host.network?.endpoints ?? NO_ENDPOINTS).byNetwork.get(network) ?? NO_ADDRESSES

export const endpointsOf = (host: HostRecord, serviceKey: string): readonly ContainerEndpoint[] =>
  indexEndpoints(host.network?.endpoints ?? NO_ENDPOINTS).byService.get(serviceKey) ?? NO_ENDPOINTS

/** The replicas of a service that the host runs or is going to. */
export const claimCount = ({ claims }: HostRecord, serviceKey: string): number =>
  countClaims(claims).get(serviceKey) ?? 0
