import type { Table } from '../../cluster/store/table.ts'
import type { AlertReceiver } from '../../spec/service/alert-receivers.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'
import { readAlertRecords, readReceiverError } from './alert-records.ts'
import { listSkippedReceivers } from './alert-settings.ts'

/** The response of `GET /v1/alerts`. */
export const toAlertsView = (
  table: Table,
  receivers: readonly AlertReceiver[],
  problems: readonly ClusterProblem[],
) => {
  const firing = new Map(
    receivers
      .flatMap(({ id }) => [...readAlertRecords(table, id)])
      .filter(([, { status }]) => status === 'firing')
      .sort(([, a], [, b]) => b.openedAt - a.openedAt),
  )
  const present = new Set(
    problems.flatMap((problem) => [problem, ...problem.symptoms]).map(({ id }) => id),
  )
  const resolving = [...firing].flatMap(([id, { problem }]) => (present.has(id) ? [] : problem))
  return {
    alerts: [...problems, ...resolving].map((problem) => {
      const record = firing.get(problem.id)
      return {
        ...problem,
        state: present.has(problem.id) ? ('open' as const) : ('resolving' as const),
        ...(record && { sent: new Date(record.openedAt).toISOString() }),
      }
    }),
    receivers: [
      ...receivers.map(({ id, name, projects }) => ({
        name,
        projects,
        error: readReceiverError(table, id),
      })),
      ...listSkippedReceivers(table),
    ],
  }
}
