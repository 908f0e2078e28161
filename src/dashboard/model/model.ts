// Builds everything that the dashboard shows from the nodes' responses. It has no side effects.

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

const findProblemStarts = (moments: readonly TimelineEntry[]): Map<string, string> => {
  const starts = new Map<string, string>()
  for (const {
    level,
    time,
    about: [id = ''],
  } of moments) {
    if (level === 'ok' || level === 'off') starts.delete(id)
    else if (isProblem({ level }) && !starts.has(id)) starts.set(id, time)
  }
  return starts
}

/** Returns a function that finds the services and roles that contain an item or depend on those, transitively. */
export const createImpactFinder = (items: ReadonlyMap<string, DashboardItem>) => {
  const isServiceOrRole = ({ names }: DashboardItem): boolean => names !== undefined
  const dependents = groupBy([...items.values()].filter(isServiceOrRole), ({ needs = [] }) => needs)
  const findContaining = (id: string): string[] => {
    const item = items.get(id)
    return !item ? [] : isServiceOrRole(item) ? [id] : (item.parents ?? []).flatMap(findContaining)
  }
  return ({ id, kind, parts = [] }: DashboardItem): string[] => {
    const affected = new Set((kind === 'host' ? parts : [id]).flatMap(findContaining))
    for (const affectedId of affected)
      for (const dependent of dependents.get(affectedId) ?? []) affected.add(dependent.id)
    return [...affected].filter((other) => other !== id)
  }
}

/** `machine` is the machine of the engine that `serfnode open` uses. */
export const buildModel = (data: ClusterData, machine?: string): DashboardModel => {
  const notices = (data.hosts?.notices ?? []).map(
    ({ time, text }): TimelineEntry => ({ time, text, level: 'warn', about: [] }),
  )
  const moments = [
    ...eventTimeline(data).slice(-MAX_TIMELINE_ENTRIES),
    ...data.timeline,
    ...notices,
  ].sort((a, b) => Date.parse(a.time) - Date.parse(b.time))
  const problemStarts = findProblemStarts(moments)
  const hosts = hostItems(data, problemStarts, machine)
  // A host's replicas have been unreachable since its last response, not since that was noticed.
  for (const { id, since } of hosts.items) if (since) problemStarts.set(id, since)
  const others = [
    ...serviceItems(data, problemStarts, machine),
    ...nodeItems(data, problemStarts, hosts.findHost),
  ]
  const parts = groupBy(others, ({ parents = [] }) => parents)
  for (const host of hosts.items) host.parts = (parts.get(host.id) ?? []).map(({ id }) => id)
  const items = new Map([...hosts.items, ...others].map((item) => [item.id, item]))
  const findAffected = createImpactFinder(items)
  for (const item of items.values()) if (item.level === 'down') item.affects = findAffected(item)
  const { cluster = '' } = data.nodes.get(data.self)?.status ?? {}
  const connected = data.members.find(({ id }) => id === data.self)
  return { cluster, via: connected ? displayName(connected, data) : '', items, moments }
}
