// The networks of each service as this host's reconciler needs them.

import { replicaService } from '../../lib/replica-key.ts'
import type { AssignedNetwork, ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import { isOneOffSpec } from '../../spec/service/service-spec.ts'
import type { HostRecord, ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { type ClusterNetwork, clusterNetworks } from './cluster-networks.ts'
import { byName } from './definition.ts'
import { findObstacle } from './host-fit.ts'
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
    const lost = findLostAddresses(network, host)
    for (const { serviceKey, membership } of users) {
      const refusal = refusals.get(serviceKey)
      const serviceAddress = addresses.get(serviceKey) ?? (refusal && membership?.address)
      if (!serviceAddress) continue
      const blocker = obstacle ?? refusal
      const problem = blocker ?? shortage
      const lostAddresses = lost.flatMap(({ service, ipv4 }) =>
        service === serviceKey ? ipv4 : [],
      )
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
  host: HostRecord | undefined,
): { service: string; ipv4: string }[] => {
  if (!host || !isSliceCurrent(host)) return []
  const owned = new Set(sliceOf(host, network)?.addresses)
  return (host.network?.endpoints ?? []).flatMap(({ service, addresses }) => {
    const ipv4 = byName(addresses, network.name)?.ipv4
    const isOwned = !ipv4 || owned.has(ipv4) || ipv4 === network.addresses.get(service)?.ipv4
    return isOwned ? [] : { service, ipv4 }
  })
}
