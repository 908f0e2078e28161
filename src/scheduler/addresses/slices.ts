// Keeps this host's slice of each network: its own address, and as many for containers as its
// claims need. A host writes only its own record, so it can start replicas during a partition.
import type { ClusterState, HostRecord } from '../state.ts'
import { findAddress } from './address-space.ts'
import { type ClusterNetwork, clusterNetworks } from './cluster-networks.ts'
import { byName } from './definition.ts'
import { demandOf, isDirect } from './demand.ts'
import { findRouteCollision } from './host-fit.ts'
import { claimCount, endpointsOf, heldAddresses } from './host-usage.ts'
import { findOwners, sliceOf } from './ownership.ts'
import type { Slice } from './records.ts'

/** For one-off containers, so that they need not wait for the slice to grow. */
const SPARE_ADDRESSES = 2

type SliceContext = { self: string; host: HostRecord; hosts: ClusterState['hosts']; clock: number }

/** What this host's claims and containers ask of one network. */
export type LocalDemand = {
  /** The claimed replicas that need an address from the slice. */
  replicas: number
  /** Without this many addresses, a container has none. */
  needed: number
  /** This host has or expects a container on the network. */
  isUsed: boolean
}

export type SliceUpdate = {
  slices: Record<string, Slice>
  /** By service key: for users, if one of its containers has lost its address. */
  notices: Map<string, string>
}

export const advanceSlices = (state: ClusterState, self: string, clock: number): SliceUpdate => {
  const update: SliceUpdate = { slices: {}, notices: new Map() }
  const host = state.hosts.get(self)
  if (!host) return update
  for (const network of clusterNetworks(state.services).values()) {
    const slice = nextSlice(network, { self, host, hosts: state.hosts, clock })
    if (!slice) continue
    update.slices[network.name] = slice
    for (const [serviceKey, text] of findLosses(network, host, slice)) {
      update.notices.set(serviceKey, text)
    }
  }
  return update
}

export const localDemand = (network: ClusterNetwork, host: HostRecord): LocalDemand => {
  const { name, users } = network
  let [replicas, oneOffs, containers, isUsed] = [0, 0, 0, false]
  for (const { serviceKey, service, attachment } of users) {
    const claims = attachment ? claimCount(host, serviceKey) : 0
    const endpoints = endpointsOf(host, serviceKey).filter(
      ({ addresses }) => attachment || byName(addresses, name),
    )
    const serviceAddress = network.addresses.get(serviceKey)?.ipv4
    const inSlice = endpoints.filter(
      ({ addresses }) => !serviceAddress || byName(addresses, name)?.ipv4 !== serviceAddress,
    )
    const { phase = 'releasing' } = host.claims[`${serviceKey}/1`] ?? {}
    const hasDirect = claims > 0 && isDirect(service.spec) && phase !== 'releasing'
    isUsed ||= claims > 0 || endpoints.length > 0
    replicas += claims - Number(hasDirect)
    containers += inSlice.length
    oneOffs += inSlice.filter(({ oneOff }) => oneOff).length
  }
  return { replicas, needed: Math.max(replicas + oneOffs, containers), isUsed }
}

const nextSlice = (network: ClusterNetwork, context: SliceContext): Slice | undefined => {
  const { self, host, hosts, clock } = context
  const { name, layout, space } = network
  const current = sliceOf(host, network)
  const demand = localDemand(network, host)
  if (network.collision || (!current && !host.network?.routes)) return undefined
  if (!(current && demand.isUsed) && findRouteCollision(network, host)) return undefined

  const owners = findOwners(network, hosts)
  const held = heldAddresses(host, name)
  const ofServices = new Set([...network.addresses.values()].map(({ ipv4 }) => ipv4))
  const isOwn = (address: string): boolean => owners.get(address) === self
  const isUnowned = (address: string): boolean => !owners.has(address) && !ofServices.has(address)
  // A container that has lost its address goes on using it until it is replaced.
  const isFree = (address: string): boolean =>
    isUnowned(address) &&
    ![...hosts.values()].some((each) => heldAddresses(each, name).has(address))
  // Containers have addresses outside the slice after this host has lost its records.
  const adopted = [...held.keys()].filter((each) => isUnowned(each) && space.dynamic.has(each))

  const position = startPosition(self, hosts)
  const transit =
    current && isOwn(current.transit) && space.transit.has(current.transit)
      ? current.transit
      : findAddress(space.transit, position, isFree)
  if (!transit) return undefined

  const kept = (current?.addresses ?? []).filter(
    (address) => isOwn(address) && address !== transit && space.dynamic.has(address),
  )
  const size = desiredSize(network, demand, context)
  const addresses = shrink([...new Set([...kept, ...adopted])], size, held)
  for (const address of addresses.length < size ? space.dynamic.from(position) : []) {
    if (address !== transit && isFree(address) && addresses.push(address) >= size) break
  }
  const createdAt = current?.createdAt ?? creationTime(network, hosts, clock)
  return { subnet: layout.subnet, createdAt, transit, addresses }
}

/** Spaces the hosts evenly over the range, so that they do not reach for the same addresses. */
const startPosition = (self: string, hosts: ClusterState['hosts']): number =>
  [...hosts.keys()].filter((id) => id < self).length / hosts.size

const creationTime = (network: ClusterNetwork, hosts: ClusterState['hosts'], clock: number) =>
  Math.max(
    clock,
    ...[...hosts.values()].map((host) => (sliceOf(host, network)?.createdAt ?? 0) + 1),
  )

/**
 * Two addresses for each replica and some to spare, where there is room. Half of the room is shared
 * out among the hosts, and the other half stays free for new services and for failover.
 */
const desiredSize = (
  network: ClusterNetwork,
  { replicas, needed, isUsed }: LocalDemand,
  { self, hosts }: SliceContext,
): number => {
  if (!isUsed && !network.users.some(({ service }) => service.home === self)) return 0
  const demand = demandOf(network, hosts.size)
  const room = network.space.dynamic.size - demand.total
  const share = Math.floor(((room / 2) * (replicas + 1)) / (demand.replicas + hosts.size))
  const generous = replicas + Math.min(replicas + SPARE_ADDRESSES, share)
  return Math.max(needed, generous, replicas > 0 ? replicas + 1 : 0)
}

/** Gives up the last addresses that no container has. */
const shrink = (
  addresses: string[],
  size: number,
  held: ReadonlyMap<string, unknown>,
): string[] => {
  let spare = size - addresses.filter((address) => held.has(address)).length
  return addresses.filter((address) => held.has(address) || spare-- > 0)
}

const findLosses = (network: ClusterNetwork, host: HostRecord, next: Slice) => {
  const kept = new Set(next.addresses)
  const held = heldAddresses(host, network.name)
  return (sliceOf(host, network)?.addresses ?? []).flatMap((address) => {
    const service = kept.has(address) ? undefined : held.get(address)?.service
    if (!service) return []
    const text = `a container of ${service} on ${host.name} gets a new address, because ${address} on the network ${network.name} was also given out elsewhere`
    return [[service, text] as const]
  })
}
