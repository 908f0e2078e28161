import { memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeInfo } from './node-info.ts'

/**
 * The member of `role` that has run longest, or undefined when there is none. Advice for
 * choosing one address, nothing more: clocks differ and are not compared with ours.
 */
export const findOldest = (services: readonly NodeInfo[], role: string): NodeInfo | undefined =>
  groupByRole(services).get(role)?.[0]

export type ServicesByRole = ReadonlyMap<string, readonly NodeInfo[]>

/**
 * Every role with its services, oldest first; roles in the order of their letters. Last are those of
 * which a later one has the name: a node that is started again is there before Serf has found out
 * that its former life is over.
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

// As numbers: '9' is older than '10'. By code unit: every node must come to the same order.
const byAge = (a: NodeInfo, b: NodeInfo): number =>
  Number(a.timestamp) - Number(b.timestamp) || compare(a.id, b.id)

const byRoleAndAge = (a: NodeInfo, b: NodeInfo): number => compare(a.role, b.role) || byAge(a, b)

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
