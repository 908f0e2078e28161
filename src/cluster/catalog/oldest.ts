import { memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeInfo } from './node-info.ts'

/**
 * The longest-running member of `role`, if any. This is only a hint for choosing one address: the
 * start times come from different clocks, which are not compared with ours.
 */
export const findOldest = (services: readonly NodeInfo[], role: string): NodeInfo | undefined =>
  groupByRole(services).get(role)?.[0]

type ServicesByRole = ReadonlyMap<string, readonly NodeInfo[]>

/**
 * Groups services by role, with roles in alphabetical order and services oldest first. A service
 * whose name a newer one has taken comes last, because a restarted node appears before Serf has
 * detected that its previous member is dead.
 */
export const groupByRole = memoizeFrozen((services: readonly NodeInfo[]): ServicesByRole => {
  const roles = new Map<string, NodeInfo[]>()
  for (const service of [...services].sort(byRoleAndAge)) {
    const list = roles.get(service.role)
    if (list) list.push(service)
    else roles.set(service.role, [service])
  }
  for (const [role, list] of roles) {
    if (list.length === 1) continue
    const newest = new Map(list.map((service) => [service.name, service]))
    const isLatest = (service: NodeInfo) => newest.get(service.name) === service
    if (newest.size === list.length) continue
    const replaced = list.filter((service) => !isLatest(service)).reverse()
    roles.set(role, [...list.filter(isLatest), ...replaced])
  }
  return roles
})

// Timestamps compare as numbers, and ids by code unit so that every node gets the same order.
const byAge = (a: NodeInfo, b: NodeInfo): number =>
  Number(a.timestamp) - Number(b.timestamp) || compare(a.id, b.id)

const byRoleAndAge = (a: NodeInfo, b: NodeInfo): number => compare(a.role, b.role) || byAge(a, b)

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
