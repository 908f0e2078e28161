import { memberDisplayState, UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { listWarnings } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { wrap } from '../../lib/terminal/wrap.ts'
import type { NodeReport, ProcessReport } from '../../operations/inspect/collect-report.ts'
import { taskState } from '../../spec/task/task-state.ts'
import { formatAge } from '../../spec/units.ts'
import type { ReportedChild } from '../../views/node-status.ts'
import { formatList, formatPorts } from '../../views/text/format.ts'
import {
  asMachine,
  displayName,
  listOverloads,
  type Machines,
  NO_MACHINES,
} from '../../views/text/machines.ts'
import { formatChildReason } from '../../views/text/task-reason.ts'
import { formatImage, stateStyle } from './node-table.ts'
import { severityStyle } from './problems.ts'
import { type Column, renderTable } from './table.ts'

type ReportLine = { label: string; text: string; style?: Style }

const LABEL_WIDTH = 11
const MAX_LISTED_MEMBERS = 5

/** What the partition detector's states say about an unreachable member. */
const MISSING_DETAILS = new Map([
  ['cut or dead', 'no answer'],
  ['no gossip', 'it answers, but not by gossip'],
  ['not reached', 'only other members reach it'],
])

const childColumns = (nowMs: number): Column<ReportedChild>[] => [
  { title: 'CHILD', value: ({ name }) => name, rank: 0, minWidth: 12 },
  {
    title: 'STATE',
    value: taskState,
    style: (child) => stateStyle(taskState(child)),
    rank: 1,
    overflow: 'never',
  },
  {
    title: 'SINCE',
    value: ({ since, health }) =>
      formatSince(health?.status === 'unhealthy' ? health.since : since, nowMs),
    rank: 3,
    overflow: 'never',
  },
  { title: 'RESTARTS', value: ({ restarts }) => String(restarts), rank: 2, overflow: 'never' },
  { title: 'CONTAINER', value: ({ container }) => container, rank: 5, minWidth: 16 },
  { title: 'IMAGE', value: ({ image }) => formatImage(image), rank: 6, minWidth: 16 },
  {
    title: 'REASON',
    value: (child) => formatChildReason(child, nowMs),
    rank: 4,
    overflow: 'below',
    optional: true,
  },
]

const formatSince = (since: string | undefined, nowMs: number): string =>
  since === undefined ? '' : formatAge(nowMs - Date.parse(since))

const clusterLine = (
  { cluster, members, failed = [] }: NodeReport,
  machines: Machines,
): ReportLine => {
  const failedNames = failed.map((name) => displayName(machines, name))
  const counts = Object.entries(members ?? {})
    .filter(([status, count]) => count > 0 || status === 'alive')
    .map(([status, count]) => {
      const names = status === 'failed' ? ` (${formatList(failedNames, MAX_LISTED_MEMBERS)})` : ''
      return `${count} ${memberDisplayState(status)}${names}`
    })
  const text = members ? `${cluster}: ${counts.join(', ')}` : `${cluster}: serf does not answer`
  return { label: 'cluster', text, ...(failed.length > 0 || !members ? { style: 'yellow' } : {}) }
}

/** The members that this node cannot reach, if any. */
const networkLines = (
  { partition, phase }: NodeReport,
  machines: Machines,
  nowMs: number,
): ReportLine[] => {
  if (!partition?.split || phase === 'stopping') return []
  const { seen, known, isolated, missing } = partition
  const listed = missing.slice(0, MAX_LISTED_MEMBERS).map(({ name, since, state }) => {
    const detail = MISSING_DETAILS.get(state) ?? state
    return `${displayName(machines, name)} ${UNREACHABLE} for ${formatSince(since, nowMs)} (${detail})`
  })
  const more = known - seen - listed.length
  const parts = [
    ...(isolated ? ['this node itself is isolated'] : []),
    `this node sees ${seen} of ${known} members`,
    ...listed,
    ...(more > 0 ? [`${more} more`] : []),
  ]
  return [{ label: 'network', text: parts.join('; '), style: isolated ? 'red' : 'yellow' }]
}

const serviceLines = (report: NodeReport): ReportLine[] => {
  const { service_ip, service_port, serf_ip, serf_port, hidden, ports = {} } = report
  const { reach, relay, peer_port } = report
  const port = service_port === undefined || service_port === '0' ? '' : `:${service_port}`
  if (serf_ip === undefined) return []
  const address = `${serf_ip}:${serf_port}`
  const channel = peer_port === undefined ? '' : `; peer channel at port ${peer_port}`
  const details = `${relay === undefined ? '' : `; relay ${relay}`}${channel}`
  return [
    reach === undefined
      ? { label: 'address', text: address }
      : { label: 'reach', text: `${reach} ${address}${details}` },
    service_ip === undefined
      ? { label: 'service', text: `hidden, ${hidden}`, style: 'yellow' }
      : { label: 'service', text: `${service_ip}${port}`, style: 'green' },
    { label: 'ports', text: formatPorts(ports) || 'none' },
  ]
}

/** What is wrong with the agent or Serf, and since when. */
const processLines = (label: string, process: ProcessReport, nowMs: number): ReportLine[] => {
  const { state, since, reason } = process
  if (state === 'up') return []
  const isStale = label === 'agent' && state !== 'unknown'
  const staleNote = isStale ? 'children and warnings below are from its last report' : ''
  const time = since === undefined ? '' : ` for ${formatSince(since, nowMs)}`
  const text = [`${state}${time}`, staleNote, reason].filter(Boolean).join('; ')
  return [{ label, text, style: 'red' }]
}

/** Renders the output of `status`. */
export const renderReport = (
  report: NodeReport,
  screen: Pick<Screen, 'columns' | 'paint'>,
  nowMs: number,
  machines = NO_MACHINES,
  prefix?: string,
): string => {
  const { id, role, version, timestamp, container, children } = report
  const { name, phase = report.phase } = asMachine(machines, report)
  const age =
    timestamp === undefined ? '' : `, started ${formatAge(nowMs - Number(timestamp) * 1000)} ago`
  const lines: ReportLine[] = [
    {
      label: 'node',
      text: [name, container && `(container ${container})`].filter(Boolean).join(' '),
    },
    { label: 'state', text: `${phase}${age}`, style: stateStyle(phase) },
    { label: 'id', text: version === undefined ? id : `${id}, Serfnode ${version}` },
    { label: 'role', text: role },
    clusterLine(report, machines),
    ...networkLines(report, machines, nowMs),
    ...serviceLines(report),
    ...processLines('agent', report.agent, nowMs),
    ...processLines('serf', report.serf, nowMs),
    ...listOverloads(machines.hosts).map(
      (text): ReportLine => ({ label: 'load', text, style: 'yellow' }),
    ),
    ...(machines.problems ?? []).map(({ title, severity }) => ({
      label: 'problem',
      text: title,
      style: severityStyle(severity),
    })),
    ...listWarnings(report, prefix).map(
      (text): ReportLine => ({ label: 'warning', text, style: 'yellow' }),
    ),
  ]
  const textWidth = Math.max(20, (screen.columns ?? Number.POSITIVE_INFINITY) - LABEL_WIDTH)
  const head = lines.flatMap(({ label, text, style }) =>
    wrap(printable(text), textWidth).map((part, index) => {
      const start = (index === 0 ? label : '').padEnd(LABEL_WIDTH)
      return `${screen.paint('bold', start)}${screen.paint(style, part)}\n`
    }),
  )
  const table =
    children.length === 0 ? '' : `\n${renderTable(childColumns(nowMs), children, screen)}`
  return head.join('') + table
}
