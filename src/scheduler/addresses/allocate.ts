// Gives a network its layout and its services their addresses. A user's edit and the repair after a
// conflict share these steps. Both leave alone whatever is still valid.
import { isDeepStrictEqual } from 'node:util'
import { quickHash } from '../../lib/hash.ts'
import type { IpFamily } from '../../lib/ip.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import type { NetworkDefinition, NetworkLayout } from '../../spec/service/networking.ts'
import type { ClusterState } from '../state.ts'
import { findAddress } from './address-space.ts'
import {
  type ClusterNetwork,
  fixedAddresses,
  type NetworkUser,
  toServiceAddress,
} from './cluster-networks.ts'
import { byName, subnetConfig } from './definition.ts'
import { isDirect } from './demand.ts'
import { AddressError } from './errors.ts'
import { endpointsOf, heldAddresses } from './host-usage.ts'
import { checkIpam, divideSubnet } from './layout.ts'
import type { NetworkMembership, NetworkPlan } from './records.ts'
import { NETWORK_NAME_PATTERN } from './stored-networks.ts'
import {
  allowsSubnet,
  chooseSubnet,
  findCollision,
  rangesOfHost,
  rangesOfNetwork,
} from './subnets.ts'

export type AllocationContext = {
  hosts: ClusterState['hosts']
  /** Unix ms. */
  clock: number
}

type LayoutInput = {
  definition: NetworkDefinition
  users: readonly NetworkUser[]
  current: NetworkPlan | undefined
  /** The networks whose subnets it must avoid. */
  others: readonly NetworkPlan[]
  /** What the hosts use of a network that has lost its plan. */
  inUse?: SubnetsInUse | undefined
}

export type SubnetsInUse = Pick<NetworkLayout, 'createdAt' | 'subnet'> & { subnet6?: string }

/** Throws AddressError. */
export const layOut = (input: LayoutInput, { hosts, clock }: AllocationContext): NetworkLayout => {
  const { definition, users, current, others, inUse } = input
  const fault = checkName(definition) ?? checkIpam(definition)
  if (fault) throw new AddressError(definition.name, fault)
  const networkRanges = others.flatMap((each) => rangesOfNetwork(each.definition.name, each.layout))
  const hostRanges = [...hosts.values()].flatMap((host) => rangesOfHost(host, definition.name))
  // A route that appears later does not renumber a network: only that host stays away from it.
  const settle = (family: IpFamily, former: string | undefined): string => {
    const wasFixed = current && subnetConfig(current.definition, family)
    const stays =
      former !== undefined &&
      (!wasFixed || subnetConfig(definition, family)) &&
      allowsSubnet(definition, former) &&
      !findCollision(definition, [former], networkRanges)
    return stays ? former : chooseSubnet(definition, family, [...networkRanges, ...hostRanges])
  }
  const subnet = settle(4, current?.layout.subnet ?? inUse?.subnet)
  const former6 = current?.layout.ipv6?.subnet ?? inUse?.subnet6
  const subnet6 = definition.enable_ipv6 ? settle(6, former6) : undefined
  const previous = current?.layout.subnet === subnet ? current.layout : undefined
  const fixed = users.flatMap(fixedAddresses)
  const kept = inUse?.subnet === subnet ? inUse : previous
  const createdAt = kept?.createdAt ?? after(clock, others, ({ layout }) => layout.createdAt)
  return { createdAt, ...divideSubnet({ definition, subnet, subnet6, fixed, previous }) }
}

/** Ignores fields that only a newer release knows. */
export const isSameLayout = (a: NetworkLayout, b: NetworkLayout): boolean =>
  isDeepStrictEqual(toAddresses(a), toAddresses(b))

const toAddresses = ({
  subnet,
  gateway,
  router,
  dockerRange,
  exportRange,
  ipv6,
}: NetworkLayout) => [
  [subnet, gateway, router, dockerRange, exportRange],
  [ipv6?.subnet, ipv6?.gateway],
]

const checkName = ({ name }: NetworkDefinition): string | undefined =>
  NETWORK_NAME_PATTERN.test(name)
    ? undefined
    : 'a name has only letters, digits, _, . and -, and begins with a letter or digit'

/** Later than every known time, whatever the other hosts' clocks say. */
const after = <Item>(clock: number, items: readonly Item[], timeOf: (item: Item) => number) =>
  items.reduce((time, item) => Math.max(time, timeOf(item) + 1), clock)

/** By service key. A service is missing if its fixed address is refused or the subnet is full. */
export const assignMemberships = (
  network: ClusterNetwork,
  { hosts, clock }: AllocationContext,
): Map<string, NetworkMembership> => {
  const { definition, layout, revision, users, addresses, refusals } = network
  const assignedAt = after(clock, users, ({ membership }) => membership?.assignedAt ?? 0)
  const memberships = new Map<string, NetworkMembership>()
  let allocate: ReturnType<typeof createAllocator> | undefined
  for (const user of users) {
    const { serviceKey, service, membership } = user
    let address = addresses.get(serviceKey)
    if (!address && !refusals.has(serviceKey) && !service.deleting) {
      allocate ??= createAllocator(network, hosts)
      const ipv4 = allocate(user)
      address = ipv4 === undefined ? undefined : toServiceAddress(network, user, ipv4)
    }
    if (!address) continue
    const isKept = membership && isDeepStrictEqual(membership.address, address)
    memberships.set(serviceKey, {
      ...membership,
      definition,
      layout,
      ...(revision !== undefined && { revision }),
      address,
      assignedAt: isKept ? membership.assignedAt : assignedAt,
    })
  }
  return memberships
}

/** Takes from a host's spare addresses only if no other is free. The host then gives that one up. */
const createAllocator = (network: ClusterNetwork, hosts: ClusterState['hosts']) => {
  const { name, space, addresses } = network
  const ofServices = new Set([...addresses.values()].map(({ ipv4 }) => ipv4))
  const used = new Set(ofServices)
  const inSlices = new Set<string>()
  for (const host of hosts.values()) {
    const slice = byName(host.slices, name)
    if (slice) used.add(slice.transit)
    for (const address of slice?.addresses ?? []) inSlices.add(address)
    for (const address of heldAddresses(host, name).keys()) used.add(address)
  }
  /** The address of a `direct` service whose record has lost it. */
  const findInUse = ({ serviceKey, service, membership }: NetworkUser): string | undefined => {
    if (membership || !isDirect(service.spec)) return undefined
    return [...hosts.values()]
      .flatMap((host) => endpointsOf(host, serviceKey))
      .filter(({ id }) => parseReplicaId(id).number === 1)
      .flatMap((endpoint) => byName(endpoint.addresses, name)?.ipv4 ?? [])
      .find((address) => space.dynamic.has(address) && !ofServices.has(address))
  }
  return (user: NetworkUser): string | undefined => {
    const position = quickHash(user.serviceKey) / 2 ** 32
    const address =
      findInUse(user) ??
      findAddress(space.dynamic, position, (each) => !used.has(each) && !inSlices.has(each)) ??
      findAddress(space.dynamic, position, (each) => !used.has(each))
    if (address) for (const set of [used, ofServices]) set.add(address)
    return address
  }
}
