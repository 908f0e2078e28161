// Scheduled jobs and autoscaled services.

import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { LOAD_METRICS } from '../../spec/service/policies.ts'
import { StepsSchema } from './problem.ts'

export const JobSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  schedule: describedString('Its cron expression and time zone.'),
  /** In the past while a run is due and cannot begin. */
  next_run: v.optional(described(TimestampSchema, 'Absent while the job is suspended.')),
  obstacle: v.optional(describedString('Why a run that is due does not begin.')),
  steps: StepsSchema,
  failure: v.optional(
    described(
      v.strictObject({
        type: v.picklist(['failed', 'missed']),
        planned: TimestampSchema,
        since: v.optional(described(TimestampSchema, 'The first of several failures in a row.')),
        reason: v.string(),
        host: v.optional(describedString('The id of the host that was lost during the run.')),
      }),
      'The last run that failed or was missed, until a later one succeeds.',
    ),
  ),
  backup: v.optional(
    described(
      v.strictObject({
        series: describedString('Identifies the backups that this deployment takes.'),
        last_good: v.optional(
          described(TimestampSchema, 'When the last run that succeeded began.'),
        ),
      }),
      'Only for the job of `x-serfnode.backup`.',
    ),
  ),
})

export const JobRunSchema = v.strictObject({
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
  reason: v.optional(describedString('Why it has ended, or while it runs, why it keeps failing.')),
  output: v.optional(described(v.array(v.string()), 'Its last lines, once it has ended.')),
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
  /** The latest comes last. */
  steps: v.array(
    v.strictObject({
      time: TimestampSchema,
      from: CountSchema,
      to: CountSchema,
      reason: v.string(),
    }),
  ),
})
