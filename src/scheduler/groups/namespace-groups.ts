// Services that share namespaces, directly or through others, form a group. It runs on one host, so
// what holds for the placement of one member holds for all.

import { siblingServiceKey, splitServiceKey } from '../../lib/replica-key.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import { bindsOthersToQuorum, needsQuorum } from '../../spec/service/service-spec.ts'
import { checkConstraints } from '../filters.ts'
import type { ClusterState, ServiceRecord } from '../state.ts'

export type GroupMember = {
  serviceKey: string
  service: ServiceRecord
  /** The keys of the members whose namespaces it joins. */
  owners: readonly string[]
}

/** Those that join no namespace come first. */
export type NamespaceGroup = readonly GroupMember[]

/** A replica's service, and its group if the replica is in one. */
type Grouped = { service: ServiceRecord; group?: NamespaceGroup | undefined }

/** By service key. The members of a group share one object. */
export const findGroups = ({ services }: ClusterState): Map<string, NamespaceGroup> => {
  const toMember = (serviceKey: string): GroupMember | undefined => {
    const service = services.get(serviceKey)
    if (!service || service.deleting) return undefined
    const owners = namespaceOwners(service.spec)
      .map((name) => siblingServiceKey(serviceKey, name))
      .filter((key) => canShareHost(service, services.get(key)))
    return { serviceKey, service, owners }
  }
  const groups = new Map<string, NamespaceGroup>()
  for (const serviceKey of services.keys()) {
    const owners = toMember(serviceKey)?.owners ?? []
    if (owners.length === 0) continue
    const keys = [serviceKey, ...owners].flatMap(
      (key) => groups.get(key)?.map((member) => member.serviceKey) ?? key,
    )
    const group = [...new Set(keys)]
      .sort()
      .flatMap((key) => toMember(key) ?? [])
      .sort((a, b) => a.owners.length - b.owners.length)
    for (const member of group) groups.set(member.serviceKey, group)
  }
  return groups
}

const canShareHost = (joiner: ServiceRecord, owner: ServiceRecord | undefined): boolean =>
  owner !== undefined &&
  !owner.deleting &&
  owner.spec.placement.is_global === joiner.spec.placement.is_global

/** Further replicas of a service that only owns namespaces are in no group. */
export const groupOfReplica = (
  group: NamespaceGroup | undefined,
  serviceKey: string,
  number: number,
): NamespaceGroup | undefined =>
  number === 1 || group?.some((each) => each.serviceKey === serviceKey && each.owners.length > 0)
    ? group
    : undefined

const servicesOf = ({ service, group }: Grouped): ServiceRecord[] =>
  group?.map((member) => member.service) ?? [service]

/** The replica, or another member of its group, has data and so stays on its host. */
export const isHeldByData = (replica: Grouped): boolean =>
  servicesOf(replica).some(({ spec }) => spec.placement.has_data)

export const isBoundByQuorum = (replica: Grouped): boolean =>
  needsQuorum(replica.service.spec) ||
  servicesOf(replica).some(({ spec }) => bindsOthersToQuorum(spec))

/** Like `checkConstraints`, for the replica's service and for the rest of its group. */
export const checkGroupConstraints = (
  { service, group = [] }: Grouped,
  hostId: string,
  state: ClusterState,
): string | undefined => {
  const own = checkConstraints(service, hostId, state)
  if (own !== undefined) return own
  for (const member of group) {
    const reason = checkConstraints(member.service, hostId, state)
    if (reason !== undefined) return forMember(reason, member.serviceKey)
  }
  return undefined
}

/** Says that another member of the group is why a host does not fit. */
export const forMember = (reason: string, serviceKey: string): string =>
  `${reason} (for ${splitServiceKey(serviceKey)[1]}, which must run on the same host)`
