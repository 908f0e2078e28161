import { groupBy } from '../../lib/group-by.ts'
import { isHostName } from '../../lib/host-name.ts'
import { memoizeByKey, memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeInfo } from './node-info.ts'

/** Keeps its identity while its services do, so that what is derived from a role can be cached. */
export type RoleGroup = Readonly<{
  role: string
  /** The role in lower case. Undefined if it cannot be a host name. */
  hostName: string | undefined
  /**
   * Oldest first. A service whose name a newer one has taken comes last, because a restarted node
   * appears before Serf has detected that its previous member is dead.
   */
  services: readonly NodeInfo[]
  /** Only a hint for choosing one address: the start times come from different clocks. */
  oldest: NodeInfo
  /** The start of `oldest`, in Unix seconds. */
  since: number
}>

const toRoleGroup = memoizeByKey((first: NodeInfo, ...others: NodeInfo[]): RoleGroup => {
  const sorted = [first, ...others].sort(byAge)
  const newest = new Map(sorted.map((service) => [service.name, service]))
  const isLatest = (service: NodeInfo) => newest.get(service.name) === service
  const replaced = sorted.filter((service) => !isLatest(service)).reverse()
  const services = Object.freeze([...sorted.filter(isLatest), ...replaced])
  const [oldest = first] = services
  const { role } = first
  const hostName = isHostName(role) ? role.toLowerCase() : undefined
  return Object.freeze({ role, hostName, services, oldest, since: Number(oldest.timestamp) })
})

/** In alphabetical order. */
export const listRoles = memoizeFrozen((services: readonly NodeInfo[]): readonly RoleGroup[] =>
  [...groupBy(services, ({ role }) => role).values()]
    .map((list) => toRoleGroup(...list))
    .sort((a, b) => compare(a.role, b.role)),
)

/** Of two roles that differ only in case, the older gets the name. */
export const listRolesByAge = memoizeFrozen((services: readonly NodeInfo[]): readonly RoleGroup[] =>
  listRoles(services).toSorted((a, b) => a.since - b.since),
)

export const groupByRole = memoizeFrozen(
  (services: readonly NodeInfo[]): ReadonlyMap<string, readonly NodeInfo[]> =>
    new Map(listRoles(services).map((group) => [group.role, group.services])),
)

// Timestamps compare as numbers, and ids by code unit so that every node gets the same order.
const byAge = (a: NodeInfo, b: NodeInfo): number =>
  Number(a.timestamp) - Number(b.timestamp) || compare(a.id, b.id)

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
