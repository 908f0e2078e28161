// Builds everything that the dashboard shows from the nodes' responses. It has no side effects.

import { isProblem, MAX_TIMELINE_ENTRIES, type TimelineEntry } from '../../history/timeline.ts'
import { groupBy } from '../../lib/group-by.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import { type ClusterData, displayName } from '../cluster-data.ts'
import { toPlainText } from '../plain-text.ts'
import type {
  DashboardAlerts,
  DashboardItem,
  DashboardProblem,
  DashboardRisks,
} from '../protocol.ts'
import { eventTimeline } from './event-timeline.ts'
import { diagnose, groupFaults } from './faults.ts'
import { hostItems, withStrain } from './hosts.ts'
import { createImpactFinder, isOut, markDependents } from './impact.ts'
import { nodeItems } from './nodes.ts'
import { countDownServices, listOutageCounts } from './outage-counts.ts'
import { toPlainAlerts, toPlainItem, toPlainProblem } from './plain-model.ts'
import { listProblems } from './problems.ts'
import { toDashboardRisks } from './risks.ts'
import { serviceItems } from './services.ts'

export type DashboardModel = {
  cluster: string
  via: string
  items: ReadonlyMap<string, DashboardItem>
  problems: readonly DashboardProblem[]
  counts: readonly string[]
  alerts: DashboardAlerts | undefined
  risks: DashboardRisks | undefined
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

/** A failed run of a scheduled job is a warning. */
const softenJobFailures = ({ timeline, services = [] }: ClusterData): TimelineEntry[] => {
  const jobs = new Set(
    services.flatMap(({ project, name, schedule }) =>
      schedule ? `service/${project}/${name}` : [],
    ),
  )
  return timeline.map((entry) =>
    entry.level === 'down' && entry.about.some((id) => jobs.has(id))
      ? { ...entry, level: 'warn' }
      : entry,
  )
}

/** `clock` is in Unix ms. `machine` is the machine of the engine that `serfnode open` uses. */
export const buildModel = (data: ClusterData, clock: number, machine?: string): DashboardModel => {
  const notices = (data.hosts?.notices ?? []).map(
    ({ time, text }): TimelineEntry => ({ time, text, level: 'warn', about: [] }),
  )
  const moments = [
    ...eventTimeline(data).slice(-MAX_TIMELINE_ENTRIES),
    ...softenJobFailures(data),
    ...notices,
  ].sort((a, b) => Date.parse(a.time) - Date.parse(b.time))
  const problemStarts = findProblemStarts(moments)
  const diagnosis = diagnose(data, clock)
  const context = { data, faults: groupFaults(diagnosis), problemStarts, machine }
  const hosts = hostItems(context)
  // A host's replicas have been unreachable since its last response, not since that was noticed.
  for (const { id, since } of hosts.items) if (since) problemStarts.set(id, since)
  const others = [...serviceItems(context), ...nodeItems(data, problemStarts, hosts.findHost)]
  const parts = groupBy(others, ({ parents = [] }) => parents)
  for (const host of hosts.items) host.parts = (parts.get(host.id) ?? []).map(({ id }) => id)
  const items = new Map([...hosts.items, ...others].map((item) => [item.id, item]))
  const findAffected = createImpactFinder(items)
  for (const item of items.values()) if (isOut(item)) item.affects = findAffected(item)
  // Listed first, because a dependent is no problem of its own.
  const problems = listProblems(diagnosis, items, context)
  markDependents(items)
  for (const item of items.values()) items.set(item.id, toPlainItem(withStrain(item)))
  const { cluster = '' } = data.nodes.get(data.self)?.status ?? {}
  const connected = data.members.find(({ id }) => id === data.self)
  return {
    cluster: findClusterIdentity(data.hosts?.hosts ?? [])?.name ?? cluster,
    via: connected ? displayName(connected, data) : '',
    items,
    moments: moments.map((entry) => ({ ...entry, text: toPlainText(entry.text) })),
    problems: problems.map(toPlainProblem),
    counts: listOutageCounts(data, items),
    alerts: data.alerts && toPlainAlerts(data.alerts),
    risks: toDashboardRisks(data, countDownServices(data, items)),
  }
}
