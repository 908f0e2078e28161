import * as v from 'valibot'
import { LOAD_METRICS } from '../../spec/service/policies.ts'
import { CountSchema, described, describedString, IndexSchema, TimestampSchema } from './common.ts'

const faultEntries = {
  id: describedString('Stays the same for as long as the problem lasts.'),
  kind: describedString('Such as `host-lost` or `crash-loop`. Later releases may add kinds.'),
  severity: described(
    v.picklist(['critical', 'warning']),
    '`critical`: a service has no working replica.',
  ),
  summary: v.string(),
  detail: v.optional(describedString('May quote a log.')),
  advice: v.optional(v.string()),
  host: v.optional(describedString('The id of the host that it is about.')),
  project: v.optional(v.string()),
  service: v.optional(v.string()),
}

export const ClusterProblemSchema = v.strictObject({
  ...faultEntries,
  title: describedString('The cause with its symptoms: `h1 is lost, so shop/db is down`.'),
  symptoms: v.array(v.strictObject(faultEntries)),
})

export const AlertsSchema = v.strictObject({
  index: IndexSchema,
  alerts: v.array(
    v.strictObject({
      ...ClusterProblemSchema.entries,
      state: described(
        v.picklist(['open', 'resolving']),
        '`resolving`: it is gone, but not yet for long enough.',
      ),
      sent: v.optional(described(TimestampSchema, 'When a destination first accepted it.')),
    }),
  ),
  receivers: v.array(
    v.strictObject({
      name: describedString('Its kind and domain. The URL is never shown.'),
      projects: v.array(v.string()),
      error: v.optional(describedString('Why the last attempt to reach it failed.')),
    }),
  ),
})

export const AlertTestSchema = v.strictObject({ receivers: AlertsSchema.entries.receivers })

export const JobSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  schedule: describedString('Its cron expression and time zone.'),
  next_run: v.optional(described(TimestampSchema, 'Absent while the job is suspended.')),
  obstacle: v.optional(describedString('Why a run that is due does not begin.')),
  failure: v.optional(
    described(
      v.strictObject({
        type: v.picklist(['failed', 'missed']),
        planned: TimestampSchema,
        reason: v.string(),
        host: v.optional(describedString('The id of the host that was lost during the run.')),
      }),
      'The last run that failed or was missed, until a later one succeeds.',
    ),
  ),
})

const JobRunSchema = v.strictObject({
  id: v.string(),
  host: describedString('The name of its host.'),
  state: v.picklist(['running', 'succeeded', 'failed', 'interrupted', 'unknown']),
  planned: TimestampSchema,
  manual: v.boolean(),
  skipped_since: v.optional(
    described(TimestampSchema, 'The first of the earlier times that it stands in for.'),
  ),
  started: TimestampSchema,
  duration_ms: v.optional(CountSchema),
  exit_code: v.optional(v.number()),
  reason: v.optional(v.string()),
  output: v.optional(described(v.array(v.string()), 'Its last lines, once it has ended.')),
})

export const JobsSchema = v.strictObject({
  index: IndexSchema,
  jobs: v.array(v.strictObject({ ...JobSchema.entries, runs: v.array(JobRunSchema) })),
})

export const JobRequestSchema = v.strictObject({
  planned: described(TimestampSchema, 'The `planned` of the manual run that follows.'),
})

export const AutoscalerSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  min: CountSchema,
  max: CountSchema,
  metric: v.picklist(LOAD_METRICS),
  target: described(v.number(), 'For each replica: percent of a core, or open connections.'),
  replicas: CountSchema,
  at_max: described(v.boolean(), 'The load has taken the service to its maximum.'),
  hold: v.optional(describedString('Why the number of replicas stands still.')),
  steps: v.array(
    v.strictObject({
      time: TimestampSchema,
      from: CountSchema,
      to: CountSchema,
      reason: v.string(),
    }),
  ),
})
