// Brings the service records in line with `cluster-networks.ts`: renumbers what has lost a conflict,
// restores what an old release has dropped, and frees what is no longer used. Any host that sees
// the need writes the result, as an amendment.
import { isDeepStrictEqual } from 'node:util'
import { overlaps, subnetAt } from '../../lib/ip.ts'
import type { ClusterState, ServiceRecord } from '../state.ts'
import {
  type AllocationContext,
  assignMemberships,
  isSameLayout,
  layOut,
  type SubnetsInUse,
} from './allocate.ts'
import {
  type ClusterNetwork,
  clusterNetworks,
  fixedAddresses,
  groupUsers,
  type NetworkUser,
  toClusterNetwork,
} from './cluster-networks.ts'
import { byName, isSameNetwork } from './definition.ts'
import { AddressError } from './errors.ts'
import { endpointsOf, heldAddresses } from './host-usage.ts'
import { namedAddresses } from './layout.ts'
import type { NetworkMembership, NetworkPlan } from './records.ts'

export type AddressRepair = {
  serviceKey: string
  record: ServiceRecord
  /** For users, if the service has lost an address to a concurrent edit. */
  notice?: string
}

/** Results of `clusterNetworks` that need no repair, whatever the hosts report. */
const sound = new WeakSet<object>()

export const repairAddresses = (state: ClusterState, clock: number): AddressRepair[] => {
  const networks = clusterNetworks(state.services)
  if (sound.has(networks)) return []
  const repairs = findRepairs(state, clock)
  if (repairs.length === 0 && !dependsOnHosts(state)) sound.add(networks)
  return repairs
}

/** Something waits for a container to go, or for a subnet or an address to become free. */
const dependsOnHosts = ({ services }: ClusterState): boolean =>
  [...groupUsers(services)].some(([name, users]) => {
    const network = clusterNetworks(services).get(name)
    if (!network || network.collision) return true
    return users.some(
      ({ serviceKey, attachment }) => !attachment || !network.addresses.has(serviceKey),
    )
  })

const findRepairs = (state: ClusterState, clock: number): AddressRepair[] => {
  const context = { hosts: state.hosts, clock }
  const networks = settleNetworks(state, context)
  const assigned = networks.map((network) => ({
    network,
    memberships: assignMemberships(network, context),
  }))
  const changes = new Map<string, { networks: Map<string, NetworkMembership>; notice?: string }>()
  for (const { network, memberships } of assigned) {
    for (const user of network.users) {
      const { serviceKey, service, membership } = user
      const hasLeft = !user.attachment && !hasContainerOn(network.name, serviceKey, state)
      const next = hasLeft ? undefined : (memberships.get(serviceKey) ?? membership)
      if (service.deleting || isDeepStrictEqual(next, membership)) continue
      const change = changes.get(serviceKey) ?? {
        networks: new Map(Object.entries(service.networks ?? {})),
      }
      if (next) change.networks.set(network.name, next)
      else change.networks.delete(network.name)
      const notice = next && explainRenumbering(user, next)
      changes.set(serviceKey, { ...change, ...(notice && { notice }) })
    }
  }
  return [...state.services].flatMap(([serviceKey, { networks: _, ...service }]) => {
    const { networks, notice } = changes.get(serviceKey) ?? {}
    if (!networks) return []
    const record = {
      ...service,
      ...(networks.size > 0 && { networks: Object.fromEntries(networks) }),
    }
    return { serviceKey, record, ...(notice && { notice }) }
  })
}

/** The networks, with a new layout for each that lacks a usable one and can get one. */
const settleNetworks = (state: ClusterState, context: AllocationContext): ClusterNetwork[] => {
  const current = clusterNetworks(state.services)
  const settled = new Map(current)
  for (const [name, users] of groupUsers(state.services)) {
    const network = current.get(name)
    if (network && !network.collision && !isLayoutInTheWay(network)) continue
    const others = [...settled.values()].filter((each) => each.name !== name && !each.collision)
    const plan = tryToPlan(users, network, others, context)
    if (plan) settled.set(name, toClusterNetwork(plan, users))
  }
  return [...settled.values()]
}

/** A rollback or a concurrent edit may have fixed an address where the router or a range lies. */
const isLayoutInTheWay = ({ definition, layout, users }: ClusterNetwork): boolean => {
  const fixed = users.flatMap(fixedAddresses)
  const { router, dockerRange, exportRange = router } = layout
  return (
    fixed.length > 0 &&
    namedAddresses(definition, layout, fixed).some((address) =>
      [router, dockerRange, exportRange].some((range) => overlaps(range, address)),
    )
  )
}

/** Undefined if nothing better is possible. `problems.ts` reports that. */
const tryToPlan = (
  users: readonly NetworkUser[],
  current: NetworkPlan | undefined,
  others: readonly NetworkPlan[],
  context: AllocationContext,
): NetworkPlan | undefined => {
  const definition =
    current?.definition ??
    users.map(({ attachment }) => attachment?.network).find((each) => each && !each.external)
  if (!definition) return undefined
  const inUse = current ? undefined : findSubnetsInUse(definition.name, context.hosts)
  try {
    const layout = layOut({ definition, users, current, others, inUse }, context)
    if (!current) return { definition, layout }
    if (isSameLayout(layout, current.layout)) return undefined
    return { definition, layout, revision: (current.revision ?? 0) + 1 }
  } catch (error) {
    if (error instanceof AddressError) return undefined
    throw error
  }
}

/** The newest slice counts, because a lost host may have one of an earlier subnet. */
const findSubnetsInUse = (name: string, hosts: ClusterState['hosts']): SubnetsInUse | undefined => {
  const slices = [...hosts.values()]
    .flatMap((host) => {
      const slice = byName(host.slices, name)
      return slice ? { ...slice, endpoints: [...heldAddresses(host, name).values()] } : []
    })
    .sort((a, b) => a.createdAt - b.createdAt)
  const current = slices.filter(({ subnet }) => subnet === slices.at(-1)?.subnet)
  const [oldest] = current
  if (!oldest) return undefined
  const [ipv6] = current
    .flatMap(({ endpoints }) => endpoints)
    .flatMap(({ addresses }) => byName(addresses, name)?.ipv6 ?? [])
  const { subnet, createdAt } = oldest
  // A subnet from a pool is a /64, or else the whole pool.
  return { subnet, createdAt, ...(ipv6 && { subnet6: subnetAt(`${ipv6}/64`, 64, 0) }) }
}

/** The replicas of an earlier version use a network until they are replaced. */
const hasContainerOn = (network: string, serviceKey: string, { hosts }: ClusterState): boolean =>
  [...hosts.values()].some((host) =>
    endpointsOf(host, serviceKey).some(({ addresses }) => byName(addresses, network)),
  )

/** Says nothing about what follows from a user's own edit. */
const explainRenumbering = (user: NetworkUser, next: NetworkMembership): string | undefined => {
  const { serviceKey, membership } = user
  if (!membership || membership.address.ipv4 === next.address.ipv4) return undefined
  const isRedefined = !isSameNetwork(membership.definition, next.definition)
  if (isRedefined || fixedAddresses(user).length > 0) return undefined
  const [before, after] = [membership.address.ipv4, next.address.ipv4]
  const lost = membership.layout.subnet === next.layout.subnet ? 'address' : 'subnet'
  return `${serviceKey} has moved from ${before} to ${after} on the network ${next.definition.name}, because its ${lost} conflicted with another change`
}
