// What the names in `needs` and `wants` mean: a role, or else a Compose service.
import type { Member } from './member.ts'
import type { ReplicaListing } from './replicas/schema.ts'
import {
  findServices,
  isReady,
  qualifiedName,
  type ServiceEntry,
} from './replicas/service-entries.ts'

export type DependencyFacts = {
  members: readonly Pick<Member, 'role' | 'status'>[]
  isRoleResolvable(role: string): boolean
  listing: ReplicaListing
  /** The names of the services in `listing` resolve. */
  areNamesSettled: boolean
}

/** Undefined if it is available. A role that is only starting still takes precedence over a service. */
export const describeMissing = (name: string, facts: DependencyFacts): string | undefined => {
  if (facts.isRoleResolvable(name)) return undefined
  const isRole = facts.members.some(({ role, status }) => role === name && status === 'alive')
  const matches = isRole ? [] : findServices(facts.listing, name)
  const [entry, other] = matches
  if (!entry) return `role ${name}`
  if (other) {
    const names = matches.map(({ service }) => qualifiedName(service)).join(' or ')
    return `service ${name} (several projects have one; write ${names})`
  }
  const isAvailable = isServing(entry) && facts.areNamesSettled
  return isAvailable ? undefined : `service ${qualifiedName(entry.service)}`
}

/**
 * What an entry of `waiting_for` names, if it is a result of `describeMissing`. Nodes of all releases
 * write `KIND NAME`, so that form is fixed.
 */
export const missingKind = (entry: string): string | undefined =>
  /^(role|service) \S+($| \()/.exec(entry)?.[1]

const isServing = ({ replicas }: ServiceEntry): boolean =>
  replicas.some(isReady) ||
  (replicas.length > 0 && replicas.every(({ replica }) => replica.health === 'done'))
