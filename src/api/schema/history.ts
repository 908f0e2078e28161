import * as v from 'valibot'
import { CountSchema, described, IndexSchema, TimestampSchema } from './common.ts'

export const TimelineSchema = v.strictObject({
  index: IndexSchema,
  moments: v.array(
    v.strictObject({
      time: TimestampSchema,
      level: v.picklist(['down', 'warn', 'busy', 'ok', 'off']),
      text: v.string(),
      about: v.array(v.string()),
    }),
  ),
})

export const UsageSchema = v.strictObject({
  usage: v.record(
    v.string(),
    v.array(
      described(
        v.strictObject({
          at: CountSchema,
          cpu: v.number(),
          memory: CountSchema,
          connections: CountSchema,
        }),
        'One minute: its start in Unix ms, percent of a core, bytes, and new TCP connections through the router or the proxy. Direct connections are not counted.',
      ),
    ),
  ),
})
