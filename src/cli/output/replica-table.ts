import type { PlacementView, ReplicaView } from '../../scheduler/placement-view.ts'
import { childState, formatChildReason, stateStyle } from './node-table.ts'
import { printable } from './printable.ts'
import type { Screen } from './screen.ts'
import { renderTable } from './table.ts'

export const replicaName = ({ project, service, number }: ReplicaView): string =>
  `${project}/${service}.${number}`

export const replicaHostName = ({ hosts }: PlacementView, { host }: ReplicaView): string =>
  hosts.find(({ id }) => id === host)?.name ?? '-'

export const replicaState = ({ status, stuck }: ReplicaView): string =>
  status ? childState(status) : stuck === undefined ? 'moving' : 'waiting'

export const replicaReason = ({ status, stuck }: ReplicaView): string =>
  [stuck, status && formatChildReason(status, Date.now())].filter(Boolean).join('; ')

/** All hosts, all replicas, and what people should know. */
export const renderReplicas = (shown: PlacementView, screen: Screen): string => {
  const hosts = renderTable(
    [
      { title: 'HOST', value: ({ name }) => name, rank: 0 },
      {
        title: 'STATE',
        value: ({ state }) => state,
        style: ({ state }) => stateStyle(state),
        rank: 1,
        cut: 'never',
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
          [...warnings, ...fetching.map((one) => `gets ${one}`)].join('; '),
        rank: 3,
        cut: 'below',
        optional: true,
      },
    ],
    shown.hosts,
    screen,
  )
  const replicas = renderTable(
    [
      { title: 'REPLICA', value: replicaName, rank: 0, least: 16 },
      { title: 'HOST', value: (one) => replicaHostName(shown, one), rank: 1 },
      {
        title: 'STATE',
        value: replicaState,
        style: (one) => stateStyle(replicaState(one)),
        rank: 2,
        cut: 'never',
      },
      { title: 'WHY THERE', value: ({ why = '' }) => why, rank: 4, cut: 'end', least: 30 },
      { title: 'REASON', value: replicaReason, rank: 3, cut: 'below', optional: true },
    ],
    shown.replicas,
    screen,
  )
  const notices = shown.notices
    .map(({ time, text }) => `${time.slice(0, 19)}Z  ${printable(text)}\n`)
    .join('')
  return [hosts, shown.replicas.length > 0 && replicas, notices].filter(Boolean).join('\n')
}
