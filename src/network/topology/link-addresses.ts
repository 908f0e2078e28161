import { subnetAt } from '../../lib/ip.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import { LINK_RANGE } from '../router/router-config.ts'
import { type AddressesByKey, assignAddresses } from './assign-addresses.ts'
import type { Topology } from './topology.ts'

/** The addresses by which the node and the port forwarders reach containers through the router. */
export type LinkAddresses = {
  /** By service key. These must be saved, because the port forwarders outlive the node. */
  services: AddressesByKey
  /** By the IPv4 address of a local container. */
  endpoints: AddressesByKey
  /** Balanced over the replicas of `PROJECT/SERVICE` on all hosts. */
  ofService(serviceKey: string): string | undefined
  ofEndpoint(ipv4: string): string | undefined
}

export const assignLinkAddresses = (
  topology: Topology,
  known: Partial<Pick<LinkAddresses, 'services' | 'endpoints'>> = {},
): LinkAddresses => {
  const localAddresses = topology.services
    .flatMap(({ endpoints }) => endpoints.filter(({ location }) => location === 'local'))
    .flatMap(({ addresses }) => Object.values(addresses).map(({ ipv4 }) => ipv4))
  const serviceKeys = topology.services.map(serviceKeyOf)
  const services = assignAddresses(serviceKeys, subnetAt(LINK_RANGE, 17, 0), known.services)
  const endpoints = assignAddresses(localAddresses, subnetAt(LINK_RANGE, 17, 1), known.endpoints)
  return {
    services,
    endpoints,
    ofService: (serviceKey) => services[serviceKey],
    ofEndpoint: (ipv4) => endpoints[ipv4],
  }
}
