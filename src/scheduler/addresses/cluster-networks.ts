// The networks of the cluster. A network has no record of its own: each of its services holds a
// copy of its plan, and its own address. Where those disagree, the rules here say which one counts,
// the same on every host. `repair.ts` then rewrites the others.
import { addressAt, contains, normalizeIp, overlaps } from '../../lib/ip.ts'
import {
  type InterfaceAddresses,
  type NetworkAttachment,
  routedAttachments,
  withIpv6,
} from '../../spec/service/networking.ts'
import type { DesiredService } from '../state.ts'
import { type AddressSpace, createAddressSpace } from './address-space.ts'
import { byName, subnetConfig } from './definition.ts'
import type { NetworkMembership, NetworkPlan } from './records.ts'
import { findCollision, rangesOfNetwork, subnetsOf } from './subnets.ts'

export type Services = ReadonlyMap<string, DesiredService>

/** A service that is on a network, is going to be, or still has containers there. */
export type NetworkUser = {
  serviceKey: string
  service: DesiredService
  /** From `spec`, or else from `rollbackTarget`. Absent if it is leaving the network. */
  attachment: NetworkAttachment | undefined
  membership: NetworkMembership | undefined
}

export type ClusterNetwork = NetworkPlan & {
  name: string
  users: readonly NetworkUser[]
  space: AddressSpace
  /** By service key. A service is missing if it needs a new address, or is in `refusals`. */
  addresses: ReadonlyMap<string, InterfaceAddresses>
  /** By service key: why it cannot have the address that its file fixes. */
  refusals: ReadonlyMap<string, string>
  /** It overlaps a network that takes precedence, so it exists nowhere. */
  collision?: string
}

type Networks = ReadonlyMap<string, ClusterNetwork>

const byServices = new WeakMap<Services, Networks>()
/** Each pass decodes into a new map, but unchanged records keep their identity. */
const byFirstRecord = new WeakMap<DesiredService, Services>()

/** By name, in order of precedence. The same object for as long as no service changes. */
export const clusterNetworks = (services: Services): Networks => {
  const known = byServices.get(services)
  if (known) return known
  const [first] = services.values()
  const last = first && byFirstRecord.get(first)
  const isUnchanged =
    last?.size === services.size && [...services].every(([key, each]) => last.get(key) === each)
  const networks = (isUnchanged && byServices.get(last)) || resolveNetworks(services)
  byServices.set(services, networks)
  if (first) byFirstRecord.set(first, services)
  return networks
}

const resolveNetworks = (services: Services): Map<string, ClusterNetwork> => {
  const candidates = [...groupUsers(services).values()].flatMap((users) => {
    const [plan] = users.flatMap(({ membership }) => membership ?? []).sort(byPlanPrecedence)
    return plan ? toClusterNetwork(plan, users) : []
  })
  const networks = new Map<string, ClusterNetwork>()
  const placed: ClusterNetwork[] = []
  for (const network of candidates.sort(bySubnetPrecedence)) {
    const subnets = subnetsOf(network.layout)
    const rival = placed.find(({ layout }) =>
      subnetsOf(layout).some((other) => subnets.some((subnet) => overlaps(subnet, other))),
    )
    const collision =
      rival && findCollision(network.definition, subnets, rangesOfNetwork(rival.name, rival.layout))
    if (!collision) placed.push(network)
    networks.set(network.name, collision ? { ...network, collision } : network)
  }
  return networks
}

/** By network name. */
export const groupUsers = (services: Services): Map<string, NetworkUser[]> => {
  const groups = new Map<string, NetworkUser[]>()
  for (const [serviceKey, service] of services) {
    const attachments = attachmentsOf(service)
    for (const name of new Set([...attachments.keys(), ...Object.keys(service.networks ?? {})])) {
      const users = groups.get(name) ?? []
      const membership = byName(service.networks, name)
      users.push({ serviceKey, service, attachment: attachments.get(name), membership })
      groups.set(name, users)
    }
  }
  return groups
}

/** By network name: the attachments of `spec`, then those that only `rollbackTarget` has. */
export const attachmentsOf = (service: DesiredService): Map<string, NetworkAttachment> => {
  const attachments = new Map<string, NetworkAttachment>()
  for (const spec of [service.spec, service.rollbackTarget]) {
    for (const attachment of routedAttachments(spec?.networking)) {
      const { name } = attachment.network
      if (!attachments.has(name)) attachments.set(name, attachment)
    }
  }
  return attachments
}

export const fixedAddresses = ({ attachment }: Pick<NetworkUser, 'attachment'>): string[] =>
  [attachment?.ipv4_address, attachment?.ipv6_address].flatMap((address) =>
    address ? normalizeIp(address) : [],
  )

/** Decides which of the users keep their addresses. */
export const toClusterNetwork = (
  { definition, layout, revision }: NetworkPlan,
  users: readonly NetworkUser[],
): ClusterNetwork => {
  const space = createAddressSpace(definition, layout, users.flatMap(fixedAddresses))
  const network = { name: definition.name, definition, layout, revision, users, space }
  const addresses = new Map<string, InterfaceAddresses>()
  const refusals = new Map<string, string>()
  const assignees = new Map<string, string>()
  for (const user of users.toSorted(byAddressPrecedence)) {
    const { serviceKey, attachment, membership } = user
    const fixed = fixedAddresses(user)
    const [refusal] = fixed.flatMap((address) => checkFixed(address, network, assignees) ?? [])
    if (refusal) {
      refusals.set(serviceKey, `${serviceKey} ${refusal}`)
      continue
    }
    const stored = membership?.address.ipv4
    const isKept = stored !== undefined && space.dynamic.has(stored) && !assignees.has(stored)
    const ipv4 = attachment?.ipv4_address ?? (isKept ? stored : undefined)
    for (const address of ipv4 ? [ipv4, ...fixed] : fixed) assignees.set(address, serviceKey)
    if (ipv4) addresses.set(serviceKey, toServiceAddress(network, user, ipv4))
  }
  return { ...network, addresses, refusals }
}

export const toServiceAddress = (
  { layout }: NetworkPlan,
  { attachment }: NetworkUser,
  ipv4: string,
): InterfaceAddresses =>
  attachment?.ipv6_address
    ? { ipv4, ipv6: normalizeIp(attachment.ipv6_address) }
    : withIpv6(layout, ipv4)

/** Why a service cannot have this address, worded to follow its name. */
export const checkFixed = (
  address: string,
  { definition, layout }: NetworkPlan,
  assignees: ReadonlyMap<string, string> = new Map(),
): string | undefined => {
  const [key, family, range] = address.includes(':')
    ? (['ipv6_address', 6, layout.ipv6] as const)
    : (['ipv4_address', 4, layout] as const)
  const refuse = (reason: string): string => `cannot have the ${key} ${address}, ${reason}`
  if (!range) return refuse('because the network has no IPv6; set enable_ipv6')
  if (!contains(range.subnet, address)) {
    return refuse(`which is outside the subnet ${range.subnet}; change it or ipam.config.subnet`)
  }
  const reserved = [range.gateway, ...(subnetConfig(definition, family)?.auxAddresses ?? [])]
  if (reserved.includes(address) || isEdgeOf(range.subnet, address)) {
    return refuse('which is the gateway or is reserved; choose another')
  }
  const assignee = assignees.get(address)
  return assignee && refuse(`which ${assignee} has; choose another`)
}

const isEdgeOf = (subnet: string, address: string): boolean =>
  address === addressAt(subnet, 0) || (!address.includes(':') && address === addressAt(subnet, -1))

const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b)

/** A change beats what it changed. Of two plans that were made independently, the older wins. */
const byPlanPrecedence = (a: NetworkPlan, b: NetworkPlan): number =>
  (b.revision ?? 0) - (a.revision ?? 0) ||
  a.layout.createdAt - b.layout.createdAt ||
  compareText(JSON.stringify([a.layout, a.definition]), JSON.stringify([b.layout, b.definition]))

/** A file's subnet cannot be renumbered, so it beats one from a pool. Otherwise the older wins. */
const bySubnetPrecedence = (a: ClusterNetwork, b: ClusterNetwork): number =>
  Number(!subnetConfig(a.definition, 4)) - Number(!subnetConfig(b.definition, 4)) ||
  a.layout.createdAt - b.layout.createdAt ||
  compareText(a.name, b.name)

/** Fixed addresses are not in the pool, so only like competes with like. The older wins. */
const byAddressPrecedence = (a: NetworkUser, b: NetworkUser): number =>
  Number(a.service.deleting === true) - Number(b.service.deleting === true) ||
  heldSince(a) - heldSince(b) ||
  compareText(a.serviceKey, b.serviceKey)

const heldSince = (user: NetworkUser): number => {
  const { address, assignedAt = 0 } = user.membership ?? {}
  const isHeld =
    address && fixedAddresses(user).every((each) => each === address.ipv4 || each === address.ipv6)
  return isHeld ? assignedAt : Number.MAX_SAFE_INTEGER
}
