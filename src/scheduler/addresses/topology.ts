// Derives the topology from the replicated state. What hosts report about their containers counts
// only as far as they own the addresses.

import {
  parseReplicaId,
  replicaKeyOfId,
  replicaVersion,
  splitServiceKey,
} from '../../lib/replica-key.ts'
import type {
  Addresses,
  ContainerEndpoint,
  Topology,
  TopologyEndpoint,
  TopologyNetwork,
  TopologyPeer,
  TopologyService,
} from '../../network/topology/topology.ts'
import { type NetworkLayout, withIpv6 } from '../../spec/service/networking.ts'
import { toCatalogPorts } from '../catalog-ports.ts'
import { PHASE_RANKS } from '../claim-precedence.ts'
import { isLeftBehind } from '../custody/handovers.ts'
import { listStickySlots, toSlotName } from '../ingress/sticky-slots.ts'
import { isDown } from '../liveness.ts'
import { findPrimary } from '../members/primary.ts'
import { listMembers } from '../members/ready-members.ts'
import { isOwnerUp, type Slot } from '../slots.ts'
import { type Claim, findRouteTargets, type HostRecord, type ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { attachmentsOf, type ClusterNetwork, clusterNetworks } from './cluster-networks.ts'
import { isDirect } from './demand.ts'
import { findObstacle } from './host-fit.ts'
import { heldAddresses } from './host-usage.ts'
import { findOwners, sliceOf } from './ownership.ts'

/** `owners`: host ids by the IPv4 addresses of slices. */
type OwnedNetwork = ClusterNetwork & { owners: ReadonlyMap<string, string> }

type TopologyContext = {
  view: ClusterView
  networks: ReadonlyMap<string, OwnedNetwork>
  /** By service key: the host whose replica has the service's address. */
  addressHosts: ReadonlyMap<string, string>
}

/** Leaves out the networks that must not exist on this host: their subnets are not ours to route. */
export const toTopology = (view: ClusterView): Topology => {
  const { self, state } = view
  const host = state.hosts.get(self)
  const networks = new Map<string, OwnedNetwork>()
  for (const [name, network] of clusterNetworks(state.services)) {
    if (!host || findObstacle(network, host)) continue
    networks.set(name, { ...network, owners: findOwners(network, state.hosts) })
  }
  const context = { view, networks, addressHosts: findAddressHosts(view, networks) }
  const sticky = listStickySlots(view)
  const endpoints = collectEndpoints(context, sticky)
  const routed = new Set(findRouteTargets(state).values())
  return {
    networks: [...networks.values()]
      .map((network) => toNetwork(network, view))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    services: [...state.services].flatMap(([key, record]) => {
      const service = toService(key, record, endpoints.get(key) ?? [], context)
      if (!service || !routed.has(key)) return service ?? []
      const stickySlots = sticky.get(key)
      return { ...service, hasRoute: true, ...(stickySlots && { stickySlots }) }
    }),
    peers: toPeers(context),
  }
}

const toNetwork = (network: OwnedNetwork, { self, state }: ClusterView): TopologyNetwork => {
  const { name, definition, layout, owners } = network
  const { subnet, gateway, router, dockerRange, exportRange, ipv6 } = layout
  const transit = sliceOf(state.hosts.get(self), network)?.transit
  return {
    name,
    isInternal: definition.internal,
    subnet,
    ...(ipv6 && { subnet6: ipv6.subnet }),
    gateway: { ipv4: gateway, ...(ipv6 && { ipv6: ipv6.gateway }) },
    router: bothFamilies(layout, router),
    ...(transit && owners.get(transit) === self && { transit: bothFamilies(layout, transit) }),
    dockerRange,
    ...(exportRange && { exportRange }),
  }
}

const toService = (
  serviceKey: string,
  service: ServiceRecord,
  endpoints: readonly TopologyEndpoint[],
  { networks, addressHosts }: TopologyContext,
): TopologyService | undefined => {
  const wanted = attachmentsOf(service)
  const names = new Set([...wanted.keys(), ...Object.keys(service.networks ?? {})])
  const attachments = [...names].flatMap((network) => {
    const address = networks.get(network)?.addresses.get(serviceKey)
    const { aliases = [], is_default: isDefault = false, gw_priority } = wanted.get(network) ?? {}
    return address ? { network, address, aliases, isDefault, gatewayPriority: gw_priority } : []
  })
  if (attachments.length === 0) return undefined
  const [project, name] = splitServiceKey(serviceKey)
  const { spec } = service
  const networking = spec.networking ?? service.rollbackTarget?.networking
  const firstPort = toCatalogPorts(spec).find(({ protocol }) => protocol === 'tcp')?.number
  return {
    project,
    name,
    addressing: addressHosts.has(serviceKey)
      ? 'direct'
      : (spec.networking?.addressing ?? 'virtual'),
    attachments,
    links: networking?.links ?? [],
    externalLinks: networking?.external_links,
    hasOwnDns: (spec.host.Dns ?? []).length > 0,
    hasOtherUplink: (networking?.attachments ?? []).some(
      ({ network }) => network.scope === 'host' && !network.internal,
    ),
    ...(spec.reachable_from && { reachableFrom: spec.reachable_from }),
    ...(firstPort && { firstPort }),
    ...(spec.primary && { hasPrimary: true }),
    ...((spec.uses_api || service.rollbackTarget?.uses_api) && { usesApi: true }),
    endpoints,
  }
}

/** The route follows the claim, so it is there before the container, and stays if the host is lost. */
const findAddressHosts = (
  { self, state, liveness }: ClusterView,
  networks: TopologyContext['networks'],
): Map<string, string> => {
  const rank = (id: string, { phase, claimedAt }: Claim): number[] => [
    // A container on this host's own bridge has the address, whatever the routes say.
    Number(id !== self || (phase !== 'active' && phase !== 'releasing')),
    Number(isDown(liveness.get(id))),
    PHASE_RANKS[phase],
    claimedAt,
  ]
  const addressHosts = new Map<string, string>()
  const holdsAddress = (host: HostRecord, serviceKey: string, { networks: own }: ServiceRecord) =>
    Object.keys(own ?? {}).some((name) => {
      const address = networks.get(name)?.addresses.get(serviceKey)
      return address && heldAddresses(host, name).get(address.ipv4)?.service === serviceKey
    })
  for (const [serviceKey, service] of state.services) {
    // After an update from `direct`, the address becomes virtual only when the old container is gone.
    const mayHold = (id: string, host: HostRecord): boolean =>
      isDirect(service.spec) ||
      (!isDown(liveness.get(id)) && holdsAddress(host, serviceKey, service))
    const [first] = [...state.hosts]
      .flatMap(([id, host]) => {
        const key = `${serviceKey}/1`
        const isOutdated = id !== self && isLeftBehind(state, { key, service }, id)
        const claim = mayHold(id, host) && !isOutdated && host.claims[key]
        return claim ? { id, rank: rank(id, claim) } : []
      })
      .sort((a, b) => compareRanks(a.rank, b.rank) || (a.id < b.id ? -1 : 1))
    if (first) addressHosts.set(serviceKey, first.id)
  }
  return addressHosts
}

const compareRanks = (a: readonly number[], b: readonly number[]): number =>
  a.reduce((order, value, index) => order || value - (b[index] ?? 0), 0)

/** By service key. */
const collectEndpoints = (
  context: TopologyContext,
  sticky: ReadonlyMap<string, unknown>,
): Map<string, TopologyEndpoint[]> => {
  const { self, state, liveness } = context.view
  const groups = new Map<string, TopologyEndpoint[]>()
  const readyOwners = findReadyOwners(context.view)
  const primaries = new Map<string, Slot | undefined>()
  for (const [key, { spec }] of state.services)
    if (spec.primary) primaries.set(key, findPrimary(listMembers(context.view, key), liveness))
  const isSecondary = (endpoint: ContainerEndpoint, hostId: string): boolean => {
    if (!primaries.has(endpoint.service)) return false
    const primary = primaries.get(endpoint.service)
    const isChosen = primary?.key === replicaKeyOfId(endpoint.id) && primary.owner?.host === hostId
    return !(isChosen && endpoint.isPrimary)
  }
  const isOutdated = ({ id, service }: ContainerEndpoint): boolean =>
    ![undefined, state.services.get(service)?.spec.version].includes(replicaVersion(id))
  const toSlot = ({ id, service }: ContainerEndpoint, hostId: string): string => {
    const isGlobal = state.services.get(service)?.spec.placement.is_global
    return toSlotName(parseReplicaId(id).number, isGlobal ? hostId : undefined)
  }
  for (const [id, host] of state.hosts) {
    const remote = isDown(liveness.get(id)) ? 'lost' : 'remote'
    const location = id === self ? 'local' : remote
    for (const endpoint of host.network?.endpoints ?? []) {
      const group = groups.get(endpoint.service) ?? []
      // Its host is about to stop a replica that lost its claim, and may do so before we hear of it.
      const isSuperseded =
        endpoint.state !== 'reserved' && (readyOwners.get(replicaKeyOfId(endpoint.id)) ?? id) !== id
      group.push({
        ...endpoint,
        ...(isSuperseded && { state: 'draining' }),
        ...(isSecondary(endpoint, id) && { isSecondary: true }),
        ...(isOutdated(endpoint) && { isOutdated: true }),
        ...(sticky.has(endpoint.service) && { slot: toSlot(endpoint, id) }),
        addresses: ownedAddresses(endpoint, id, context),
        location,
      })
      groups.set(endpoint.service, group)
    }
  }
  return groups
}

/** By replica key: the host that owns the replica, if it is up and the replica is ready there. */
const findReadyOwners = ({ slots, liveness }: ClusterView): Map<string, string> =>
  new Map(
    slots.flatMap((slot) => {
      const { key, owner, globalHost } = slot
      const isServing = isOwnerUp(slot, liveness) && owner?.claim.report?.serves === 'ready'
      return isServing && globalHost === undefined ? [[key, owner.host]] : []
    }),
  )

const ownedAddresses = (
  { service, addresses }: ContainerEndpoint,
  hostId: string,
  { networks, addressHosts }: TopologyContext,
): Record<string, Addresses> => {
  const owned: Record<string, Addresses> = {}
  for (const [name, { ipv4 }] of Object.entries(addresses)) {
    const network = networks.get(name)
    const serviceAddress = network?.addresses.get(service)
    if (!network || !serviceAddress) continue
    if (network.owners.get(ipv4) === hostId) owned[name] = bothFamilies(network.layout, ipv4)
    else if (ipv4 === serviceAddress.ipv4 && addressHosts.get(service) === hostId) {
      owned[name] = serviceAddress
    }
  }
  return owned
}

const toPeers = ({ view, networks, addressHosts }: TopologyContext): TopologyPeer[] => {
  const { self, state, liveness } = view
  const routed = new Map([...state.hosts.keys()].map((id) => [id, [] as string[]]))
  const route = (id: string | undefined, { ipv4, ipv6 }: Addresses): void => {
    if (id !== undefined) routed.get(id)?.push(...(ipv6 ? [ipv4, ipv6] : [ipv4]))
  }
  for (const { layout, owners, addresses } of networks.values()) {
    for (const [address, id] of owners) if (id !== self) route(id, bothFamilies(layout, address))
    for (const [serviceKey, address] of addresses) route(addressHosts.get(serviceKey), address)
  }
  return [...state.hosts].flatMap(([id, { name, member, network, engineFault }]) => {
    if (id === self || !network || liveness.get(id) === 'left') return []
    const { tunnel } = network
    // Sorted, so that the router's configuration does not change when an address comes into use.
    const addresses = routed.get(id)?.sort() ?? []
    const isUp = !isDown(liveness.get(id))
    const peer = { id, name, member, isUp, addresses }
    return { ...peer, ...(tunnel && { tunnel }), ...(engineFault && { isDegraded: true }) }
  })
}

const counterparts = new WeakMap<NetworkLayout, Map<string, Addresses>>()

/** `withIpv6` with a cache, since formatting an IPv6 address is slow. */
const bothFamilies = (layout: NetworkLayout, ipv4: string): Addresses => {
  if (!layout.ipv6) return { ipv4 }
  const known = counterparts.get(layout) ?? new Map<string, Addresses>()
  const addresses = known.get(ipv4) ?? withIpv6(layout, ipv4)
  counterparts.set(layout, known.set(ipv4, addresses))
  return addresses
}
