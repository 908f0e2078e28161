// The networks of each service as this host's reconciler needs them.

import type { AssignedNetwork, ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import { isOneOffSpec } from '../../spec/service/service-spec.ts'
import { type HostRecord, replicaService, type ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { type ClusterNetwork, clusterNetworks } from './cluster-networks.ts'
import { byName } from './definition.ts'
import { findObstacle } from './host-fit.ts'
import { endpointsOf } from './host-usage.ts'
import { isSliceCurrent, sliceOf } from './ownership.ts'
import { findShortage } from './problems.ts'

type NetworkAssignment = Pick<ServiceAssignment, 'networks' | 'needsNetworks'>

/** Returns a function that gives the network fields of a service's assignment. */
export const createNetworkAssigner = ({ self, state }: ClusterView) => {
  const host = state.hosts.get(self)
  const byService = new Map<string, Record<string, AssignedNetwork>>()
  for (const network of clusterNetworks(state.services).values()) {
    const { name, definition, layout, users, addresses, refusals } = network
    const slice = sliceOf(host, network)?.addresses ?? []
    const obstacle = host && findObstacle(network, host)
    const shortage = host && findShortage(network, host)
    for (const { serviceKey, membership } of users) {
      const refusal = refusals.get(serviceKey)
      const serviceAddress = addresses.get(serviceKey) ?? (refusal && membership?.address)
      if (!serviceAddress) continue
      const blocker = obstacle ?? refusal
      const problem = blocker ?? shortage
      const lostAddresses = host ? findLostAddresses(network, host, serviceKey) : []
      const assigned: AssignedNetwork = {
        definition,
        layout,
        serviceAddress,
        slice,
        ...(lostAddresses.length > 0 && { lostAddresses }),
        ...(problem && { problem: `network ${name}: ${problem}` }),
        ...(blocker && { isUnusable: true }),
      }
      byService.set(serviceKey, { ...byService.get(serviceKey), [name]: assigned })
    }
  }
  const present = new Set([
    ...Object.keys(host?.claims ?? {}).map(replicaService),
    ...(host?.network?.endpoints ?? []).map(({ service }) => service),
  ])
  return (serviceKey: string, { spec, home, deleting }: ServiceRecord): NetworkAssignment => {
    const networks = byService.get(serviceKey)
    // A one-off container has no replica that would bring its networks of host scope.
    if (!networks) return isOneOffSpec(spec) ? { needsNetworks: home === self } : {}
    return { networks, needsNetworks: present.has(serviceKey) || (home === self && !deleting) }
  }
}

/** The slice adopts every address of a container that it can, so any other one is lost. */
const findLostAddresses = (
  network: ClusterNetwork,
  host: HostRecord,
  serviceKey: string,
): string[] => {
  const endpoints = isSliceCurrent(host) ? endpointsOf(host, serviceKey) : []
  if (endpoints.length === 0) return []
  const owned = new Set(sliceOf(host, network)?.addresses)
  return endpoints
    .flatMap(({ addresses }) => byName(addresses, network.name)?.ipv4 ?? [])
    .filter((ipv4) => !owned.has(ipv4) && ipv4 !== network.addresses.get(serviceKey)?.ipv4)
}
