import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { ConversionSchema } from '../../spec/service/folder-conversion.ts'
import { StepsSchema } from './problem.ts'

const transferEntries = {
  id: v.string(),
  volumes: v.array(v.string()),
  services: v.array(describedString('`PROJECT/NAME`')),
  from: describedString('The id of a host.'),
  to: describedString('The id of a host.'),
  error: v.optional(v.string()),
  steps: StepsSchema,
}

const FinalSchema = v.optional(
  described(v.boolean(), 'The copy was taken after the services had stopped.'),
)

export const CustodySchema = v.strictObject({
  conversions: v.optional(v.array(ConversionSchema)),
  protections: v.optional(
    v.array(
      v.strictObject({
        volume: v.string(),
        every_ms: v.number(),
        host: v.optional(describedString('The name of the host for the copy.')),
        failover: v.optional(v.strictObject({ after_ms: v.number(), max_loss_ms: v.number() })),
        hash: describedString('Changes with any key of its `standby`.'),
        inherited: v.optional(
          described(v.boolean(), 'Only another volume of the same services asks for it.'),
        ),
      }),
    ),
  ),
  moves: v.array(
    v.strictObject({
      ...transferEntries,
      phase: v.picklist(['checking', 'copying', 'stopping', 'committing', 'done', 'failed']),
      pass: v.optional(CountSchema),
      total_bytes: v.optional(CountSchema),
      sent_bytes: v.optional(described(CountSchema, 'In this pass.')),
    }),
  ),
  standbys: v.array(
    v.strictObject({
      ...transferEntries,
      to: v.optional(describedString('The id of a host. Absent while none fits.')),
      /** When copying began. */
      since: TimestampSchema,
      max_age_ms: v.number(),
      failover: v.boolean(),
      failover_at: v.optional(
        described(TimestampSchema, 'While `from` is lost: when `to` promotes the copy.'),
      ),
      failover_failed: v.optional(described(v.boolean(), '`error` is that of the promotion.')),
      obstacle: v.optional(describedString('Why the copy would not take over from a lost host.')),
      relaxing: v.optional(
        described(
          v.boolean(),
          'An `up` has removed the copy, or removed or delayed its failover, and `to` has not heard of that yet.',
        ),
      ),
      copy: v.optional(
        described(
          v.strictObject({
            taken: TimestampSchema,
            sent_bytes: CountSchema,
            pause_ms: CountSchema,
            final: FinalSchema,
          }),
          'The latest complete copy.',
        ),
      ),
    }),
  ),
  copies: v.optional(
    described(
      v.array(
        v.strictObject({
          ...transferEntries,
          from: describedString('The id of the host of the current data.'),
          to: describedString('The id of the host that has the copy.'),
          state: v.picklist(['standby', 'outdated', 'superseded']),
          taken: v.optional(described(TimestampSchema, 'When it was copied or replaced.')),
          final: FinalSchema,
          lacks: v.optional(describedString('A volume of its services that it does not have.')),
        }),
      ),
      'The standby copies and superseded volumes of all hosts, the newest first.',
    ),
  ),
  /** The latest of each volume, and those of which old data is kept. */
  handovers: v.array(
    v.strictObject({
      ...transferEntries,
      via: v.picklist(['move', 'promotion', 'import']),
      taken: v.optional(described(TimestampSchema, 'For a promotion: when its copy was taken.')),
      final: FinalSchema,
      time: v.optional(TimestampSchema),
      /** The new data is in place. */
      installed: v.boolean(),
      kept: described(
        v.array(v.strictObject({ host: v.string(), name: v.string() })),
        'The volumes that still have the data which it has replaced.',
      ),
    }),
  ),
})
