// Scheduled jobs and autoscaled services, as the HTTP API shows them.

import { splitServiceKey, toServiceKey } from '../lib/replica-key.ts'
import {
  type LoggedRun,
  listLoggedRuns,
  MAX_LISTED_RUNS,
} from '../scheduler/jobs/scheduled-runs.ts'
import { isDown } from '../scheduler/liveness.ts'
import { hostName, type RunRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { formatSchedule, type LoadMetric } from '../spec/service/policies.ts'

export type JobView = {
  project: string
  service: string
  schedule: string
  /** In the past while a run is due and cannot begin. Absent while the job is suspended. */
  next_run?: string | undefined
  /** Why a run that is due does not begin. */
  obstacle?: string | undefined
  /** The last run that failed or was missed, until a later one succeeds. `host` is an id. */
  failure?:
    | { type: 'failed' | 'missed'; planned: string; reason: string; host?: string | undefined }
    | undefined
}

export type JobRunView = {
  id: string
  /** The name of its host. */
  host: string
  state: RunRecord['state'] | 'unknown'
  planned: string
  manual: boolean
  /** The first of the earlier times that this run stands in for. */
  skipped_since?: string | undefined
  started: string
  duration_ms?: number | undefined
  exit_code?: number | undefined
  reason?: string | undefined
  /** Its last lines, from a moment after its end. */
  output?: readonly string[] | undefined
}

/** The latest run comes first. */
export type JobHistoryView = JobView & { runs: readonly JobRunView[] }

export type AutoscalerView = {
  project: string
  service: string
  min: number
  max: number
  metric: LoadMetric
  target: number
  replicas: number
  /** The load has taken the service to its maximum. */
  at_max: boolean
  /** Why the number stands still. */
  hold?: string | undefined
  /** The latest comes last. */
  steps: readonly { time: string; from: number; to: number; reason: string }[]
}

const toIso = (time: number): string => new Date(time).toISOString()

export const toJobViews = ({ state }: ClusterView): JobView[] =>
  [...state.services].flatMap(([serviceKey, { spec, deleting }]) => {
    if (!spec.schedule || deleting) return []
    const [project, service] = splitServiceKey(serviceKey)
    const { nextAt, obstacle, failure } = state.schedules.get(serviceKey) ?? {}
    return {
      project,
      service,
      schedule: formatSchedule(spec.schedule),
      next_run: nextAt === undefined ? undefined : toIso(nextAt),
      obstacle,
      failure: failure && {
        type: failure.type,
        planned: toIso(failure.plannedAt),
        reason: failure.reason,
        host: failure.host,
      },
    }
  })

export const toJobHistories = (view: ClusterView): JobHistoryView[] =>
  toJobViews(view).map((job) => {
    const serviceKey = toServiceKey(job.project, job.service)
    const runs = listLoggedRuns(view.state, serviceKey).slice(0, MAX_LISTED_RUNS)
    return { ...job, runs: runs.map((run) => toRunView(run, serviceKey, view)) }
  })

const toRunView = (run: LoggedRun, serviceKey: string, view: ClusterView): JobRunView => {
  const { id, host, startedAt, endedAt, exitCode, reason, scheduled } = run
  const { plannedAt, isManual = false, skippedSince, beganAt, output } = scheduled
  const start = startedAt || beganAt
  return {
    id,
    host: hostName(view.state, host),
    state: run.state === 'running' && !isFollowed(run, serviceKey, view) ? 'unknown' : run.state,
    planned: toIso(plannedAt),
    manual: isManual,
    skipped_since: skippedSince === undefined ? undefined : toIso(skippedSince),
    started: toIso(start),
    duration_ms: endedAt === undefined ? undefined : Math.max(0, Math.round(endedAt - start)),
    exit_code: exitCode,
    reason,
    output,
  }
}

/** Its host will still record how it ends. */
const isFollowed = ({ id, host }: LoggedRun, serviceKey: string, view: ClusterView): boolean => {
  const current = view.state.schedules.get(serviceKey)?.run
  return current?.id === id && current.host === host && !isDown(view.liveness.get(host) ?? 'down')
}

export const toAutoscalerViews = ({ state }: ClusterView): AutoscalerView[] =>
  [...state.services].flatMap(([serviceKey, { spec, deleting }]) => {
    if (!spec.autoscale || deleting) return []
    const [project, service] = splitServiceKey(serviceKey)
    const { min, max, metric, target } = spec.autoscale
    const { steps = [], hold, isAtMax = false } = state.autoscalers.get(serviceKey) ?? {}
    return {
      project,
      service,
      min,
      max,
      metric,
      target,
      replicas: spec.replicas,
      at_max: isAtMax && spec.replicas === max,
      hold,
      steps: steps.map(({ at, from, to, reason }) => ({ time: toIso(at), from, to, reason })),
    }
  })
