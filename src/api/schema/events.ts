import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { SERVICE_EVENTS } from '../../spec/event-names.ts'
import { releaseReferenceEntries } from '../../views/schema/release.ts'
import { MemberIdSchema, MemberStatusSchema } from './catalog.ts'
import { IndexSchema, ProblemSchema } from './common.ts'

const payloadEntries = {
  payload: v.optional(v.string()),
  payload_base64: v.optional(describedString('The payload, if it is binary data.')),
}

const memberEntries = { id: MemberIdSchema, name: v.string() }

export const EventSchema = v.strictObject({
  index: CountSchema,
  id: describedString('User events and queries have the same id on every node.'),
  time: TimestampSchema,
  type: v.picklist([
    'member-join',
    'member-leave',
    'member-failed',
    'member-update',
    'member-reap',
    'user',
    'query',
    'start',
    'stop',
    'split',
    'healed',
    ...SERVICE_EVENTS,
  ]),
  name: v.optional(v.string()),
  ltime: v.optional(described(CountSchema, "Serf's logical clock.")),
  ...payloadEntries,
  payload_bytes: v.optional(
    described(CountSchema, 'The size of a large event, given instead of its payload.'),
  ),
  payload_digest: v.optional(
    describedString('The payload can be read at /v1/bodies/{digest} for a few minutes.'),
  ),
  members: v.optional(
    v.array(
      v.strictObject({
        ...memberEntries,
        role: v.string(),
        addr: v.string(),
        status: MemberStatusSchema,
      }),
    ),
  ),
  more_members: v.optional(CountSchema),
  subjects: v.optional(
    described(
      v.array(
        v.strictObject({
          id: describedString('A replica such as `shop/web/2`, a service, or the name of a host.'),
          project: v.optional(v.string()),
          service: v.optional(v.string()),
          number: v.optional(CountSchema),
          host: v.optional(v.string()),
          from_host: v.optional(v.string()),
          release: v.optional(CountSchema),
          release_name: releaseReferenceEntries.release_name,
          reason: v.optional(v.string()),
          address: v.optional(v.string()),
          labels: v.optional(v.record(v.string(), v.string())),
        }),
      ),
      'The replicas, services or hosts that have changed, or for `ingress-changed` all hosts that serve; at most 100.',
    ),
  ),
  more_subjects: v.optional(CountSchema),
  origin: v.optional(describedString('The node that emitted the event, if known.')),
  via: v.optional(describedString('How the event was submitted to this node, such as `http`.')),
  handled: v.array(
    v.strictObject({
      handler: v.string(),
      outcome: v.picklist(['ok', 'failed', 'timeout', 'dropped', 'refused']),
      ms: v.number(),
      error: v.optional(v.string()),
    }),
  ),
})

export const EventsSchema = v.strictObject({ index: IndexSchema, events: v.array(EventSchema) })

export const QueryAnswerSchema = v.strictObject({ ...memberEntries, ...payloadEntries })

export const QueryAnswersSchema = v.strictObject({
  answers: v.array(QueryAnswerSchema),
  answered: CountSchema,
  none: v.optional(described(CountSchema, 'How many members had no answer to give.')),
  silent: v.optional(
    described(v.array(v.strictObject(memberEntries)), 'The members that did not answer in time.'),
  ),
})

export const QueryRecordSchema = described(
  v.variant('type', [
    v.strictObject({ type: v.picklist(['answer']), ...memberEntries, ...payloadEntries }),
    v.strictObject({
      type: v.picklist(['end']),
      answered: CountSchema,
      none: CountSchema,
      silent: v.array(v.strictObject(memberEntries)),
    }),
    v.strictObject({ type: v.picklist(['error']), error: ProblemSchema }),
  ]),
  'One line of NDJSON. If the query fails midway, the last line has type `error`.',
)

export const HandlerSchema = v.strictObject({
  name: v.string(),
  kind: v.picklist(['executable', 'module']),
  file: v.string(),
  events: v.array(v.string()),
  state: v.picklist(['idle', 'running', 'starting', 'down', 'broken']),
  runs: CountSchema,
  failures: CountSchema,
  timeouts: CountSchema,
  dropped: described(CountSchema, 'Events dropped because the queue was full.'),
  refused: described(CountSchema, 'Events refused by the circuit breaker.'),
  queue: CountSchema,
  running: CountSchema,
  restarts: v.optional(CountSchema),
  pid: v.optional(CountSchema),
  breaker: v.string(),
  retry_at: v.optional(TimestampSchema),
  last_run: v.optional(TimestampSchema),
  last_error: v.optional(v.strictObject({ time: TimestampSchema, message: v.string() })),
  p50_ms: v.optional(v.number()),
  p95_ms: v.optional(v.number()),
})

export const HandlersSchema = v.strictObject({ handlers: v.array(HandlerSchema) })
