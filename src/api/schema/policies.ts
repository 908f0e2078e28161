import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { JobRunSchema, JobSchema } from '../../views/schema/policies.ts'
import { ClusterProblemSchema } from '../../views/schema/problem.ts'
import { IndexSchema } from './common.ts'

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

export const JobsSchema = v.strictObject({
  index: IndexSchema,
  jobs: v.array(v.strictObject({ ...JobSchema.entries, runs: v.array(JobRunSchema) })),
})

export const JobRequestSchema = v.strictObject({
  planned: described(TimestampSchema, 'The `planned` of the manual run that follows.'),
})
