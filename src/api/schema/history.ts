import * as v from 'valibot'
import { described, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { StepsSchema } from '../../views/schema/problem.ts'
import { IndexSchema } from './common.ts'

export const TimelineSchema = v.strictObject({
  index: IndexSchema,
  moments: v.array(
    v.strictObject({
      time: TimestampSchema,
      level: v.picklist(['down', 'warn', 'busy', 'ok', 'off']),
      text: v.string(),
      steps: StepsSchema,
      about: v.array(v.string()),
    }),
  ),
})

const MachineUsageSchema = v.strictObject({
  cores: CountSchema,
  memory_total: described(CountSchema, 'In bytes.'),
  disk: v.optional(
    described(
      v.strictObject({ free: CountSchema, total: CountSchema }),
      "The Docker engine's disk, in bytes.",
    ),
  ),
  minutes: v.array(
    described(
      v.strictObject({ at: CountSchema, cpu: v.number(), memory: CountSchema }),
      'One minute: its start in Unix ms, percent of all cores, and the bytes in use.',
    ),
  ),
})

export const UsageSchema = v.strictObject({
  machine: v.optional(described(MachineUsageSchema, 'The whole machine.')),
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
