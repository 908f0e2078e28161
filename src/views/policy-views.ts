// Scheduled jobs and autoscaled services, as the HTTP API shows them.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { splitServiceKey, toServiceKey } from '../lib/replica-key.ts'
import { placeScheduledRun } from '../scheduler/jobs/bind-runs.ts'
import { explainFailingSlot } from '../scheduler/jobs/failing-run.ts'
import {
  type LoggedRun,
  listLoggedRuns,
  MAX_LISTED_RUNS,
} from '../scheduler/jobs/scheduled-runs.ts'
import { isDown } from '../scheduler/liveness.ts'
import { hostName } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { formatSchedule } from '../spec/service/policies.ts'
import type { AutoscalerSchema, JobRunSchema, JobSchema } from './schema/policies.ts'

export type JobView = InferReadonly<typeof JobSchema>

export type JobRunView = InferReadonly<typeof JobRunSchema>

/** The latest run comes first. */
export type JobHistoryView = JobView & { runs: readonly JobRunView[] }

export type AutoscalerView = InferReadonly<typeof AutoscalerSchema>

const toIso = (time: number): string => new Date(time).toISOString()

export const toJobViews = (view: ClusterView): JobView[] =>
  [...view.state.services].flatMap(([serviceKey, { spec, deleting }]) => {
    if (!spec.schedule || deleting) return []
    const [project, service] = splitServiceKey(serviceKey)
    const { nextAt, obstacle, failure, backup } = view.state.schedules.get(serviceKey) ?? {}
    const steps = (obstacle || failure?.type === 'missed') && findSteps(serviceKey, view)
    return {
      project,
      service,
      schedule: formatSchedule(spec.schedule),
      next_run: nextAt === undefined ? undefined : toIso(nextAt),
      obstacle,
      ...(steps && { steps }),
      failure: failure && {
        type: failure.type,
        planned: toIso(failure.plannedAt),
        since: failure.since === undefined ? undefined : toIso(failure.since),
        reason: failure.reason,
        host: failure.host,
      },
      ...(backup && {
        backup: {
          series: Math.round(backup.since).toString(36),
          last_good: backup.succeededAt === undefined ? undefined : toIso(backup.succeededAt),
        },
      }),
    }
  })

/** What helps the run that has a host, or else the next one. */
const findSteps = (serviceKey: string, view: ClusterView): JobView['steps'] =>
  view.slots.find((slot) => slot.serviceKey === serviceKey)?.steps ??
  placeScheduledRun(serviceKey, view)?.binding.steps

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
  const slot = view.slots.find((each) => each.run?.id === id && each.run.host === host)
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
    reason: reason ?? explainFailingSlot(slot),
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
