// A volume's `x-serfnode.standby`, in the form that hosts store. Durations are in milliseconds.
import * as v from 'valibot'
import { SerfnodeError } from '../../lib/errors.ts'
import { FiniteNumberSchema, StringListSchema } from '../../lib/json-schemas.ts'

export const CONSISTENCY_METHODS = ['pause', 'stop', 'hook'] as const

const DurationSchema = v.pipe(FiniteNumberSchema, v.minValue(1_000))

export const StandbySchema = v.object({
  every: DurationSchema,
  /** An older copy is an alert. */
  max_age: DurationSchema,
  /** The name of the host for the copy. */
  host: v.optional(v.string()),
  consistency: v.picklist(CONSISTENCY_METHODS),
  max_pause: DurationSchema,
  /** Commands for a container of that service. */
  hook: v.optional(
    v.object({
      service: v.string(),
      before: StringListSchema,
      after: v.optional(StringListSchema),
    }),
  ),
  failover: v.optional(v.object({ after: DurationSchema, max_loss: DurationSchema })),
})

export type StandbyPolicy = v.InferOutput<typeof StandbySchema>

/** How the writers of a volume are kept from spoiling a copy. */
export type Consistency = Pick<StandbyPolicy, 'consistency' | 'max_pause' | 'hook'> & {
  /** They are not: the files are copied as they are. */
  isLive?: true
}

export const DEFAULT_CONSISTENCY: Consistency = { consistency: 'pause', max_pause: 30_000 }

export type CopyHook = NonNullable<StandbyPolicy['hook']>

/** A copy needed a longer pause than `max_pause`, and so would the next one. */
export class PauseOverrunError extends SerfnodeError<'conflict'> {
  constructor(message: string) {
    super('conflict', message)
  }
}
