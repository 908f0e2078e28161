// The one exception to isolation: a role has an address in the `exportRange` of every network, which the
// router translates. So has a service, on the networks of the projects that it admits. The network of the
// ingress proxies has the services with a route there, their sticky slots and releases, and the sources of hairpins.

import { rangeSize } from '../../lib/ip.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import { INGRESS_NETWORK } from '../../spec/ingress/system-project.ts'
import { type AddressesByKey, assignAddresses } from './assign-addresses.ts'
import { listHairpinKeys } from './hairpins.ts'
import type { ExportAddresses, ProxyTarget, RouterContext } from './router-context.ts'
import { findAttachment, isExportedToAll, type NetworksByName } from './services.ts'
import type { Topology, TopologyNetwork } from './topology.ts'

/** `problems` names each network that has too few addresses. */
export const assignExportAddresses = (
  topology: Topology,
  { dockerIds, proxyTargets }: Pick<RouterContext, 'dockerIds' | 'proxyTargets'>,
  known: ExportAddresses = {},
): { exports: ExportAddresses; problems: string[] } => {
  const networks = new Map(topology.networks.map((network) => [network.name, network]))
  const assigned = topology.networks
    .filter(({ name }) => dockerIds.has(name))
    .map((network) => {
      const { name, exportRange, isInternal } = network
      const keys = listExports(network, { topology, networks, proxyTargets })
      const assign = isInternal ? assignAddresses : assignKeepingRoles
      const extras =
        name === INGRESS_NETWORK ? listReleaseKeys(topology, keys.length, exportRange) : []
      const addresses = exportRange ? assign([...keys, ...extras], exportRange, known[name]) : {}
      return { network, addresses, missing: keys.filter((key) => addresses[key] === undefined) }
    })
  return {
    exports: Object.fromEntries(
      assigned.map(({ network, addresses }) => [network.name, addresses]),
    ),
    problems: assigned.flatMap(({ network, missing }) =>
      missing.length > 0 ? describeShortage(network, missing) : [],
    ),
  }
}

/** A role has no name while its only member restarts. It keeps its address unless that is needed. */
const assignKeepingRoles = (
  keys: readonly string[],
  range: string,
  known: AddressesByKey = {},
): AddressesByKey => {
  const roles = Object.keys(known).filter((key) => key.startsWith('role '))
  const addresses = assignAddresses([...keys, ...roles], range, known)
  return keys.every((key) => key in addresses) ? addresses : assignAddresses(keys, range, known)
}

/** The most important come first, in case the range is too small for all. */
const listExports = (
  { name, isInternal }: TopologyNetwork,
  known: { topology: Topology; networks: NetworksByName; proxyTargets: readonly ProxyTarget[] },
): string[] => {
  const { topology, networks } = known
  if (name === INGRESS_NETWORK) return listIngressExports(topology)
  const proxyTargets = known.proxyTargets.filter(
    (target) => target.networks?.includes(name) ?? true,
  )
  const members = topology.services.filter((service) => findAttachment(service, name))
  const projects = new Set<string | undefined>(members.map(({ project }) => project))
  // While a project moves off the legacy network, its services must still reach each other.
  const own = proxyTargets.filter((target) => target.networks || projects.has(target.project))
  if (isInternal) return own.map(({ key }) => key)
  const services = topology.services.filter(
    (service) =>
      !findAttachment(service, name) && isExportedToAll(service, [...projects], networks),
  )
  const targetKeys = new Set([...own, ...proxyTargets].map(({ key }) => key))
  return [...targetKeys, ...services.map(serviceKeyOf)]
}

const listIngressExports = (topology: Topology): string[] => {
  const routed = topology.services.filter(({ hasRoute }) => hasRoute)
  const slots = routed.flatMap((service) =>
    (service.stickySlots ?? []).map((slot) => slotKey(serviceKeyOf(service), slot)),
  )
  return [...routed.map(serviceKeyOf), ...listHairpinKeys(topology), ...slots]
}

export const RELEASES = ['outdated', 'current'] as const

/** For as many services as the addresses that are left allow. */
const listReleaseKeys = ({ services }: Topology, taken: number, range?: string): string[] =>
  services
    .filter(({ hasRoute }) => hasRoute)
    .slice(0, Math.max(0, ((range ? rangeSize(range) : 0) - 2 - taken) / RELEASES.length))
    .flatMap((service) => RELEASES.map((release) => slotKey(serviceKeyOf(service), release)))

export const slotKey = (serviceKey: string, slot: string): string => `${serviceKey}/${slot}`

const MAX_EXAMPLES = 3

const describeShortage = ({ name, subnet }: TopologyNetwork, keys: readonly string[]): string => {
  const more = keys.length > MAX_EXAMPLES ? ` and ${keys.length - MAX_EXAMPLES} more` : ''
  const examples = `${keys.slice(0, MAX_EXAMPLES).join(', ')}${more}`
  return `the network ${name} (${subnet}) has no address left for the .serf names of ${examples}; give it a larger subnet with ipam.config, or put the services on a common network`
}
