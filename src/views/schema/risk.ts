// An item of `GET /v1/risks`.

import * as v from 'valibot'
import { described, describedString, type InferReadonly } from '../../lib/described-schemas.ts'
import { StepsSchema } from './problem.ts'

const ServiceKeysSchema = v.array(describedString('`PROJECT/NAME`'))

export const RiskSchema = v.strictObject({
  host: describedString('The name of the host that dies.'),
  services: described(ServiceKeysSchema, 'Those that would stop, and stay so without a user.'),
  code: describedString('The kind of cause, such as `writable-folder`. More may be added.'),
  subject: v.optional(describedString('The path, volume, network or host that `code` is about.')),
  steps: StepsSchema,
  sources: described(
    ServiceKeysSchema,
    'The services that have the cause. The others share a volume or a namespace with them.',
  ),
})

export type Risk = InferReadonly<typeof RiskSchema>

export const ImpactSchema = v.strictObject({
  service: describedString('`PROJECT/NAME`'),
  outage_s: v.optional(
    described(v.number(), 'How long it would fail or stand still. Absent: until a user acts.'),
  ),
  waits_for: v.optional(
    describedString('The service that it depends on, if that decides `outage_s`.'),
  ),
  loss: describedString('`none`, `since-copy`, `unreplicated` or `all`. More may be added.'),
  loss_s: v.optional(described(v.number(), 'With `since-copy`: the time between two copies.')),
})

export type Impact = InferReadonly<typeof ImpactSchema>
