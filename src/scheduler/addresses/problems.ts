// What `serfnode status` says about addresses on this host.
import type { HostRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { type ClusterNetwork, clusterNetworks, groupUsers } from './cluster-networks.ts'
import { explainFull } from './demand.ts'
import { findRouteCollision } from './host-fit.ts'
import { isSliceCurrent, sliceOf } from './ownership.ts'
import { localDemand } from './slices.ts'

export const findAddressProblems = ({ self, state }: ClusterView): string[] => {
  const host = state.hosts.get(self)
  if (!host || host.isSyncing) return []
  const networks = clusterNetworks(state.services)
  return [...groupUsers(state.services)].flatMap(([name, users]) => {
    if (users.every(({ service }) => service.deleting)) return []
    const network = networks.get(name)
    const problems = network
      ? [
          describeCollision(network, host) ?? findShortage(network, host),
          ...network.refusals.values(),
        ]
      : ['it has no subnet; repeat up for the project that defines it']
    return problems.flatMap((problem) => (problem ? `network ${name}: ${problem}` : []))
  })
}

const describeCollision = (network: ClusterNetwork, host: HostRecord): string | undefined => {
  if (network.collision) return network.collision
  const collision = findRouteCollision(network, host)
  if (!collision || sliceOf(host, network)) return collision
  return `${host.name} runs none of its services, because ${collision}`
}

/** Why the host's slice is smaller than its containers need. */
export const findShortage = (network: ClusterNetwork, host: HostRecord): string | undefined => {
  if (!isSliceCurrent(host)) return undefined
  const slice = sliceOf(host, network)
  if (!slice) return explainFull(network, `no address is left for ${host.name}`)
  const { needed } = localDemand(network, host)
  if (slice.addresses.length >= needed) return undefined
  const detail = `${host.name} needs ${needed} addresses for containers, and has ${slice.addresses.length}`
  return explainFull(network, detail)
}
