import { isProblem, MAX_TIMELINE_ENTRIES, type TimelineEntry } from '../../history/timeline.ts'
import { type ClusterData, displayName } from '../cluster-data.ts'
import type { DashboardItem } from '../protocol.ts'
import { eventTimeline } from './event-timeline.ts'
import { hostItems } from './hosts.ts'
import { groupBy } from './item-status.ts'
import { nodeItems } from './nodes.ts'
import { serviceItems } from './services.ts'

export type DashboardModel = {
  cluster: string
  via: string
  items: ReadonlyMap<string, DashboardItem>
  /** Oldest first. */
  moments: readonly TimelineEntry[]
}

const troubledOf = (moments: readonly TimelineEntry[]): Map<string, string> => {
  const found = new Map<string, string>()
  for (const {
    level,
    time,
    about: [id = ''],
  } of moments) {
    if (level === 'ok' || level === 'off') found.delete(id)
    else if (isProblem({ level }) && !found.has(id)) found.set(id, time)
  }
  return found
}

/** Finds the services and roles that have an item, or that need those, also through others. */
export const createImpactFinder = (items: ReadonlyMap<string, DashboardItem>) => {
  const isNamed = ({ names }: DashboardItem): boolean => names !== undefined
  const users = groupBy([...items.values()].filter(isNamed), ({ needs = [] }) => needs)
  const above = (id: string): string[] => {
    const item = items.get(id)
    return !item ? [] : isNamed(item) ? [id] : (item.parents ?? []).flatMap(above)
  }
  return ({ id, kind, parts = [] }: DashboardItem): string[] => {
    const found = new Set((kind === 'host' ? parts : [id]).flatMap(above))
    for (const one of found) for (const user of users.get(one) ?? []) found.add(user.id)
    return [...found].filter((other) => other !== id)
  }
}

/** All that the page shows, of what the nodes have answered. `machine`: where the engine is. */
export const buildModel = (known: ClusterData, clock: number, machine?: string): DashboardModel => {
  const notices = (known.hosts?.notices ?? []).map(
    ({ time, text }): TimelineEntry => ({ time, text, level: 'warn', about: [] }),
  )
  const moments = [
    ...eventTimeline(known).slice(-MAX_TIMELINE_ENTRIES),
    ...known.moments,
    ...notices,
  ].sort((a, b) => Date.parse(a.time) - Date.parse(b.time))
  const troubled = troubledOf(moments)
  const hosts = hostItems(known, troubled, machine)
  // Its replicas have been away since its last answer, not since that was noticed.
  for (const { id, since } of hosts.items) if (since) troubled.set(id, since)
  const others = [
    ...serviceItems(known, { troubled, clock }, machine),
    ...nodeItems(known, { troubled, clock }, hosts.hostOf),
  ]
  const parts = groupBy(others, ({ parents = [] }) => parents)
  for (const host of hosts.items) host.parts = (parts.get(host.id) ?? []).map(({ id }) => id)
  const items = new Map([...hosts.items, ...others].map((one) => [one.id, one]))
  const affected = createImpactFinder(items)
  for (const item of items.values()) if (item.level === 'down') item.affects = affected(item)
  const { cluster = '' } = known.nodes.get(known.self)?.status ?? {}
  const asked = known.members.find(({ id }) => id === known.self)
  return { cluster, via: asked ? displayName(asked, known) : '', items, moments }
}
