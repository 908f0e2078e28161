// The reconciler describes a job's container, and the run log its run. Users see the run.

import { replicaService } from '../../lib/replica-key.ts'
import type { ReplicaReport } from '../../runtime/replicas/replica-report.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { Claimant } from '../claim-precedence.ts'
import type { ClusterState, RunRecord, ServiceRecord } from '../state.ts'
import { findRunRecord } from './run-status.ts'

/** This host's reports as it publishes them: a job's is in the service's version, and names its run. */
export const withRunOutcomes = (
  reports: ReadonlyMap<string, ReplicaReport>,
  state: ClusterState,
  self: string,
): Map<string, ReplicaReport> =>
  new Map(
    [...reports].map(([key, report]) => {
      const service = state.services.get(replicaService(key))
      if (!service?.run) return [key, report]
      const { id } = service.run
      const record = findRunRecord(state, key, self, id)
      return [key, { ...toRunReport(report, service, record), run: id }]
    }),
  )

/** A run that is retried or unhealthy has not failed yet. */
const toRunReport = (
  { trouble: _, ...report }: ReplicaReport,
  { spec, run }: ServiceRecord,
  record: RunRecord | undefined,
): ReplicaReport => {
  const isOfRun = report.version === run?.id
  if (record && record.state !== 'running') {
    const status = { ...report.status, ...(!isOfRun && { no_container: true }) }
    return toOutcomeReport(record, status)
  }
  const hasRun = isOfRun && report.hasRun
  return { ...report, version: isOfRun ? spec.version : '', hasRun, isReady: false }
}

/** The report of a run that has ended, for when its host has none. */
export const recallReport = (
  { key, service }: { key: string; service: ServiceRecord },
  record: RunRecord | undefined,
): ReplicaReport | undefined => {
  if (!record || record.state === 'running') return undefined
  const { image, container_name: container = key.replaceAll('/', '-') } = service.spec
  const status = { name: container, container, image, restarts: 0, warnings: [] }
  return toOutcomeReport(record, { ...status, state: 'failed', since: '', no_container: true })
}

const toOutcomeReport = (
  record: RunRecord,
  { waiting_for: _, next_try: __, ...status }: TaskStatus,
): ReplicaReport => {
  const { version, code = 'other', exitCode, lines = [], endedAt = 0 } = record
  const isReady = record.state === 'succeeded'
  const isInterrupted = record.state === 'interrupted'
  const reason = `${isInterrupted ? 'interrupted: ' : ''}${record.reason}`
  const failedState = isInterrupted && status.state === 'stopped' ? 'stopped' : 'failed'
  return {
    version,
    isReady,
    hasRun: record.startedAt > 0 || exitCode !== undefined,
    status: {
      ...status,
      state: isReady ? 'done' : failedState,
      since: new Date(endedAt).toISOString(),
      last_reason: reason,
      reason_code: code,
      ...(exitCode !== undefined && { exit_code: exitCode }),
      ...(lines.length > 0 && { last_lines: [...lines] }),
    },
    ...(!isReady && { trouble: { version, reason, code, lines } }),
  }
}

/** The report of a host that has not seen the current run says nothing about it. */
export const withoutEarlierRun = (claimant: Claimant, { run }: ServiceRecord): Claimant => {
  const { report, ...claim } = claimant.claim
  return run && report?.run === run.id ? claimant : { ...claimant, claim }
}
