import { serviceKeyOf } from '../../lib/replica-key.ts'
import { INGRESS_NETWORK } from '../../spec/ingress/system-project.ts'
import { findLegacyBackend } from '../migrations/proxied-replicas.ts'
import type { VirtualAddress } from '../router/router-config.ts'
import { RELEASES, slotKey } from './export-addresses.ts'
import type { RouterContext } from './router-context.ts'
import { selectBackends } from './select-endpoints.ts'
import {
  answersForService,
  findExportNetwork,
  listEntryNetworks,
  type NetworksByName,
} from './services.ts'
import type { Addresses, TopologyEndpoint, TopologyService } from './topology.ts'

type Backend = Pick<
  TopologyEndpoint,
  'state' | 'location' | 'isSecondary' | 'slot' | 'isOutdated'
> & {
  addresses: Addresses
}
type Target = Omit<VirtualAddress, 'address'>

/** The services' own addresses, the link addresses, and the addresses in the export ranges. */
export const planVirtualAddresses = (
  services: readonly TopologyService[],
  networks: NetworksByName,
  context: RouterContext,
): VirtualAddress[] => [
  ...services.flatMap((service) => planOwnAddresses(service, context)),
  ...services.flatMap((service) => planEntryAddresses(service, networks, context)),
  ...Object.entries(context.links.endpoints).map(([ipv4, address]) => ({
    address,
    backends: [ipv4],
  })),
  ...planExportAddresses(services, networks, context),
]

const planOwnAddresses = (service: TopologyService, context: RouterContext): VirtualAddress[] => {
  if (service.addressing === 'direct') return []
  return service.attachments.flatMap(({ network, address: { ipv4, ipv6 } }) => {
    // A container from when the service was `direct` holds the address until it is replaced.
    const isHeld = service.endpoints.some(({ addresses }) => addresses[network]?.ipv4 === ipv4)
    if (isHeld || !context.dockerIds.has(network)) return []
    const backends = findBackends(service, network, context, answersForService)
    return [
      { address: ipv4, ...toTarget(service, backends, 'ipv4') },
      ...(ipv6 === undefined ? [] : [{ address: ipv6, ...toTarget(service, backends, 'ipv6') }]),
    ]
  })
}

/** The addresses by which the node and the ingress proxy reach a service, on whichever network. */
const planEntryAddresses = (
  service: TopologyService,
  networks: NetworksByName,
  context: RouterContext,
): VirtualAddress[] => {
  const key = serviceKeyOf(service)
  const entries = [context.links.ofService(key), context.exports[INGRESS_NETWORK]?.[key]]
  const replicas = service.endpoints.filter(isReplica).flatMap((endpoint) => {
    const [network] = listEntryNetworks(service, endpoint, networks)
    const addresses = network && endpoint.addresses[network.name]
    return addresses ? { ...endpoint, addresses } : []
  })
  const backends = selectBackends<Backend>([
    ...replicas,
    ...findLegacyBackend(service, context.legacyBackends),
  ])
  const slots = (service.stickySlots ?? []).flatMap((slot) => {
    const address = context.exports[INGRESS_NETWORK]?.[slotKey(key, slot)]
    const target = toTarget(
      service,
      backends.filter((backend) => backend.slot === slot),
      'ipv4',
    )
    // A replica and its successor are both ready for a moment. All hosts choose the same one.
    return address ? { address, ...target, backends: target.backends.slice(0, 1) } : []
  })
  return [
    ...entries.flatMap((address) =>
      address ? { address, ...toTarget(service, backends, 'ipv4') } : [],
    ),
    ...slots,
    ...planReleaseAddresses(service, replicas, backends, context),
  ]
}

/** Where the proxy looks for a file that one release lacks. An outdated replica counts until it has drained. */
const planReleaseAddresses = (
  service: TopologyService,
  replicas: readonly Backend[],
  backends: readonly Backend[],
  { exports }: RouterContext,
): VirtualAddress[] => {
  const current = backends.filter(({ isOutdated }) => !isOutdated)
  const outdated = replicas.filter(
    ({ isOutdated, state, location }) => isOutdated && state !== 'running' && location !== 'lost',
  )
  const targets = {
    current: current.length > 0 ? current : backends,
    outdated: selectBackends(outdated),
  }
  return RELEASES.flatMap((release) => {
    const address = exports[INGRESS_NETWORK]?.[slotKey(serviceKeyOf(service), release)]
    return address ? { address, ...toTarget(service, targets[release], 'ipv4') } : []
  })
}

const planExportAddresses = (
  services: readonly TopologyService[],
  networks: NetworksByName,
  context: RouterContext,
): VirtualAddress[] => {
  const targets = new Map<string, Target>(
    context.proxyTargets.map(({ key, address }) => [key, { backends: [address] }]),
  )
  for (const service of services) {
    const network = findExportNetwork(service, networks)
    if (network === undefined) continue
    const backends = findBackends(service, network, context, isReplica)
    targets.set(serviceKeyOf(service), toTarget(service, backends, 'ipv4'))
  }
  return Object.entries(context.exports)
    .flatMap(([network, addresses]) =>
      network === INGRESS_NETWORK ? [] : Object.entries(addresses),
    )
    .map(([key, address]) => ({ address, backends: [], ...targets.get(key) }))
}

const isReplica = ({ oneOff }: TopologyEndpoint): boolean => oneOff === undefined

const findBackends = (
  service: TopologyService,
  network: string,
  context: RouterContext,
  isEligible: (endpoint: TopologyEndpoint) => boolean,
): Backend[] => {
  const attached = service.endpoints.filter(isEligible).flatMap((endpoint) => {
    const addresses = endpoint.addresses[network]
    return addresses ? { ...endpoint, addresses } : []
  })
  return selectBackends([...attached, ...findLegacyBackend(service, context.legacyBackends)])
}

const toTarget = (
  { hasPrimary }: TopologyService,
  backends: readonly Backend[],
  family: keyof Addresses,
): Target => ({
  backends: ofFamily(backends, family),
  ...(hasPrimary && { resetsRemovedBackends: true }),
})

/** Sorted, so that the configuration does not change with the order of the endpoints. */
const ofFamily = (backends: readonly Backend[], family: keyof Addresses): string[] =>
  [...new Set(backends.flatMap(({ addresses }) => addresses[family] ?? []))].sort()
