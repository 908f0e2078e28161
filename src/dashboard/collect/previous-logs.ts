import { stripVTControlCharacters } from 'node:util'
import { hostDisplayState } from '../../cluster/catalog/display-state.ts'
import { listLogGaps, namePreviousLog } from '../../operations/logs/previous-labels.ts'
import {
  createPreviousLogReader,
  type HostedLog,
  type LogHost,
} from '../../operations/logs/previous-logs.ts'
import type { HostView } from '../../views/placement-view.ts'
import { hostMembers } from '../cluster-data.ts'
import { connectMember, DashboardError, withDeadline } from '../link.ts'
import type { DashboardPreviousLogs } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'

const CONNECT_TIMEOUT_MS = 15_000

/** The replaced and failed containers of a service or replica, the newest first. Only `container` has its lines. */
export const fetchPreviousLogs = async (
  cluster: ClusterMonitor,
  { id, container }: { id: string; container?: string | undefined },
  signal: AbortSignal,
): Promise<DashboardPreviousLogs> => {
  const [kind, project, service, number] = cluster.item(id).id.split('/')
  if (kind !== 'service' && kind !== 'replica')
    throw new DashboardError('not-found', 'only the logs of services are kept')
  const notes: string[] = []
  const hosts = (cluster.data.hosts?.hosts ?? []).filter(({ left }) => !left)
  const reader = createPreviousLogReader(
    hosts.map((host) => toDashboardLogHost(host, cluster, signal)),
    (note) => notes.push(note),
  )
  const listed = (await reader.query({ project, service, tail: 0 }))
    .filter((log) => number === undefined || log.number === Number(number))
    .reverse()
  const shown = (listed.find((log) => log.id === container) ?? listed[0])?.id
  if (shown && container && shown !== container)
    notes.push('The log that you chose is not available. This is the newest one.')
  const [log] = shown ? await reader.query({ id: shown }) : []
  return {
    containers: listed.map(toChoice),
    shown,
    notes: [...notes, ...(log ? listLogGaps(log) : [])],
    lines: (log?.lines ?? []).map(({ time, stream, text }) => ({
      time,
      stream,
      line: stripVTControlCharacters(text),
    })),
  }
}

const toChoice = (log: HostedLog) => ({
  id: log.id,
  label: `${namePreviousLog(log)}: ${log.ending}`,
  ended: log.ended,
})

const toDashboardLogHost = (
  host: HostView,
  { data, links }: ClusterMonitor,
  signal: AbortSignal,
): LogHost => ({
  name: host.name,
  connect: async () => {
    const member = hostMembers(data).find(({ id }) => id === host.member)
    if (!member) throw new DashboardError('no-answer', `its state is ${hostDisplayState(host)}`)
    const link = await withDeadline(signal, CONNECT_TIMEOUT_MS, () =>
      links.control(member, member, signal),
    ).catch(() => {
      throw new DashboardError('no-answer', 'its Docker engine does not answer')
    })
    return connectMember(link, { signal })
  },
})
