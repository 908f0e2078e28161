// A problem, as the HTTP API and webhooks show it.
import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'

const StepSchema = v.strictObject({
  text: describedString('What to do, or what `command` is for.'),
  command: v.optional(v.string()),
  is_local: v.optional(described(v.boolean(), '`command` is for the machine that `text` names.')),
  warning: v.optional(describedString('What this step gives up.')),
})

export const StepsSchema = v.optional(
  described(v.array(StepSchema), 'What to do next. The safest comes first.'),
)

const faultEntries = {
  id: describedString('Stays the same for as long as the problem lasts.'),
  kind: describedString('Such as `host-lost` or `crash-loop`. Later versions may add kinds.'),
  severity: described(
    v.picklist(['critical', 'warning']),
    '`critical`: a service has no working replica, or an expired certificate.',
  ),
  /** A clause with names only: `h1 is lost`. */
  summary: v.string(),
  detail: v.optional(describedString('May quote a log.')),
  advice: v.optional(describedString('All of `steps` on one line.')),
  steps: StepsSchema,
  host: v.optional(describedString('The id of the host that it is about.')),
  project: v.optional(v.string()),
  service: v.optional(v.string()),
}

const TakeoverSchema = v.strictObject({
  services: v.array(describedString('`PROJECT/NAME`')),
  host: v.optional(describedString('The id of the host for the copy.')),
  state: described(
    v.picklist(['scheduled', 'blocked', 'unconfirmed']),
    '`blocked`: it does not happen as things are. `unconfirmed`: that host has not said yet.',
  ),
  at: v.optional(described(TimestampSchema, 'When it takes over, if it is `scheduled`.')),
  text: describedString('All of this but `at` in a sentence, with the reason.'),
})

export const ClusterProblemSchema = v.strictObject({
  ...faultEntries,
  title: describedString('The cause with its symptoms: `h1 is lost, so shop/db is down`.'),
  takeovers: v.optional(
    described(v.array(TakeoverSchema), 'Whether standby copies end the outage by themselves.'),
  ),
  symptoms: v.array(v.strictObject(faultEntries)),
})
