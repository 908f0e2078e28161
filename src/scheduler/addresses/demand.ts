// How many addresses of a network its services need.
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterNetwork } from './cluster-networks.ts'
import { subnetConfig } from './definition.ts'

export type NetworkDemand = {
  /** The replicas that need an address from a slice. */
  replicas: number
  /** The least number of addresses with which all services run and can be updated. */
  total: number
}

/** Replica 1 of such a service has the service's address, and needs none from a slice. */
export const isDirect = ({ networking }: ServiceSpec): boolean =>
  networking?.addressing === 'direct'

export const demandOf = ({ users, space }: ClusterNetwork, hostCount: number): NetworkDemand => {
  const staying = users.filter(({ service }) => !service.deleting)
  const services = staying.filter(({ attachment }) => !attachment?.ipv4_address).length
  const replicas = staying.reduce((sum, { attachment, service: { spec } }) => {
    const count = spec.placement.is_global ? hostCount : spec.replicas
    return attachment ? sum + Math.max(0, count - Number(isDirect(spec))) : sum
  }, 0)
  const transits = space.transit === space.dynamic ? hostCount : 0
  // During an update, a host with replicas has one container more.
  return { replicas, total: services + transits + replicas + Math.min(replicas, hostCount) }
}

/** Names the range that is full, and the setting that makes it larger. */
export const explainFull = ({ definition, layout }: ClusterNetwork, detail: string): string => {
  const ipRange = subnetConfig(definition, 4)?.ipRange
  if (ipRange)
    return `its ip_range ${ipRange} is full: ${detail}; set a larger ipam.config.ip_range`
  const isFromPool = subnetConfig(definition, 4) === undefined
  const hint = isFromPool ? 'give it a larger one in' : 'set a larger'
  return `its subnet ${layout.subnet} is full: ${detail}; ${hint} ipam.config.subnet`
}
