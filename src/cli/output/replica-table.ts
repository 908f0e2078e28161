import type { HostView, PlacementView, ReplicaView } from '../../scheduler/placement-view.ts'
import { hostState, type Machines } from './machines.ts'
import { childState, formatChildReason, stateStyle } from './node-table.ts'
import { printable } from './printable.ts'
import type { Screen } from './screen.ts'
import { type Column, renderTable } from './table.ts'

export const replicaName = ({ project, service, number }: ReplicaView): string =>
  `${project}/${service}.${number}`

export const replicaHostName = ({ hosts }: PlacementView, { host }: ReplicaView): string =>
  hosts.find(({ id }) => id === host)?.name ?? '-'

export const replicaState = ({ status, stuck, run }: ReplicaView): string => {
  if (run?.state === 'unknown') return run.state
  if (status) return childState(status)
  return stuck === undefined && !run ? 'moving' : 'waiting'
}

export const replicaReason = ({ status, stuck }: ReplicaView): string =>
  [stuck, status && formatChildReason(status, Date.now())].filter(Boolean).join('; ')

const hostColumns = (machines: Machines): Column<HostView>[] => [
  { title: 'HOST', value: ({ name }) => name, rank: 0 },
  {
    title: 'STATE',
    value: (host) => hostState(machines, host),
    style: (host) => stateStyle(hostState(machines, host)),
    rank: 1,
    overflow: 'never',
  },
  { title: 'REPLICAS', value: ({ replicas }) => `${replicas}`, rank: 2 },
  {
    title: 'LABELS',
    value: ({ labels }) =>
      Object.entries(labels)
        .map((pair) => pair.join('='))
        .join(' '),
    rank: 4,
    optional: true,
  },
  {
    title: 'NOTE',
    value: ({ warnings, fetching }) =>
      [...warnings, ...fetching.map((image) => `fetching ${image}`)].join('; '),
    rank: 3,
    overflow: 'below',
    optional: true,
  },
]

const replicaColumns = (placement: PlacementView): Column<ReplicaView>[] => [
  { title: 'REPLICA', value: replicaName, rank: 0, minWidth: 16 },
  { title: 'HOST', value: (replica) => replicaHostName(placement, replica), rank: 1 },
  {
    title: 'STATE',
    value: replicaState,
    style: (replica) => stateStyle(replicaState(replica)),
    rank: 2,
    overflow: 'never',
  },
  { title: 'PLACEMENT', value: ({ why = '' }) => why, rank: 4, overflow: 'end', minWidth: 30 },
  { title: 'REASON', value: replicaReason, rank: 3, overflow: 'below', optional: true },
]

export const renderHosts = (machines: Machines, screen: Screen): string =>
  renderTable(hostColumns(machines), machines.hosts, screen)

/** The hosts, the replicas, and recent notices. */
export const renderPlacement = (
  placement: PlacementView,
  machines: Machines,
  screen: Screen,
): string => {
  const { replicas, notices } = placement
  return [
    renderHosts(machines, screen),
    replicas.length > 0 && renderTable(replicaColumns(placement), replicas, screen),
    notices.map(({ time, text }) => `${time.slice(0, 19)}Z  ${printable(text)}\n`).join(''),
  ]
    .filter(Boolean)
    .join('\n')
}
