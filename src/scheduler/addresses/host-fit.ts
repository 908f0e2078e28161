// Whether a host can be on a network, given the ranges that it uses for something else.
import { routedAttachments } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterState, HostRecord } from '../state.ts'
import { type ClusterNetwork, clusterNetworks } from './cluster-networks.ts'
import { sliceOf } from './ownership.ts'
import { findCollision, rangesOfHost, subnetsOf } from './subnets.ts'

export const findRouteCollision = (network: ClusterNetwork, host: HostRecord): string | undefined =>
  findCollision(network.definition, subnetsOf(network.layout), rangesOfHost(host, network.name))

/**
 * Why the network must not be created on the host. A host that had its slice before the route
 * appeared stays on the network for as long as it runs containers there.
 */
export const findObstacle = (network: ClusterNetwork, host: HostRecord): string | undefined =>
  network.collision ?? (sliceOf(host, network) ? undefined : findRouteCollision(network, host))

/** A placement filter: the reason is worded to follow the host's name. */
export const checkNetworks = (
  spec: ServiceSpec,
  host: HostRecord,
  { services }: ClusterState,
): string | undefined => {
  for (const { network: definition } of routedAttachments(spec.networking)) {
    const network = clusterNetworks(services).get(definition.name)
    const obstacle = network && findObstacle(network, host)
    if (obstacle) return `cannot have the network ${network.name}: ${obstacle}`
  }
  return undefined
}
