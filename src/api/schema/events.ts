import { count, index, list, map, object, oneOf, text, time, to } from './common.ts'

const anyPayload = {
  description: 'A string is sent as it is, any other JSON value as JSON text.',
}
const base64 = text('Use this instead of `payload` for binary data.')
const shownPayload = {
  'payload?': text(),
  'payload_base64?': text('The payload, if it is binary data.'),
}
const who = { id: text('The member name.'), name: text() }
const filled = (schema: object) => ({ ...schema, minProperties: 1 })

const EVENT_TYPES = [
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
]

/** Events, queries and handlers. */
export const callSchemas = {
  Event: object({
    index: count,
    id: text('User events and queries have the same id on every node.'),
    time,
    type: oneOf(...EVENT_TYPES),
    'name?': text(),
    'ltime?': { ...count, description: "Serf's logical clock." },
    ...shownPayload,
    'payload_bytes?': {
      ...count,
      description: 'The size of a large event, shown instead of its payload.',
    },
    'payload_digest?': text('The payload can be read at /v1/bodies/{digest} for some minutes.'),
    'members?': list(
      object({
        ...who,
        role: text(),
        addr: text(),
        status: oneOf('alive', 'leaving', 'left', 'failed', 'none'),
      }),
    ),
    'more_members?': count,
    'origin?': text('The node that raised the event, if known.'),
    'via?': text('How this node was asked to raise the event, such as `http`.'),
    handled: list(
      object({
        handler: text(),
        outcome: oneOf('ok', 'failed', 'timeout', 'dropped', 'refused'),
        ms: { type: 'number' },
        'error?': text(),
      }),
    ),
  }),
  Events: object({ index, events: list(to('Event')) }),
  Raise: object({
    name: text('1 to 64 printable ASCII characters without spaces.'),
    'payload?': anyPayload,
    'payload_base64?': base64,
  }),
  Ask: object({
    name: text(),
    'payload?': anyPayload,
    'payload_base64?': base64,
    'filter?': filled(
      object(
        {
          'nodes?': {
            ...list(text()),
            minItems: 1,
            maxItems: 100,
            description: 'Names of members or nodes.',
          },
          'role?': text(),
          'tags?': filled(map(text())),
        },
        'Which live members are asked. They must match all parts.',
      ),
    ),
    'timeout_ms?': {
      type: 'integer',
      minimum: 50,
      maximum: 60_000,
      description: 'The default is that of Serf, which grows with the cluster.',
    },
  }),
  Answer: object({ ...who, ...shownPayload }),
  Answers: object({
    answers: list(to('Answer')),
    answered: count,
    'none?': { ...count, description: 'How many members have no answer to give.' },
    'silent?': { ...list(object(who)), description: 'The members that did not answer in time.' },
  }),
  AskRecord: {
    description:
      'One line of NDJSON. If the query fails in between, the last line has type `error`.',
    oneOf: [
      object({ type: oneOf('answer'), ...who, ...shownPayload }),
      object({ type: oneOf('end'), answered: count, none: count, silent: list(object(who)) }),
      object({ type: oneOf('error'), error: to('Problem') }),
    ],
  },
  Handler: object({
    name: text(),
    kind: oneOf('executable', 'module'),
    file: text(),
    events: list(text()),
    state: oneOf('idle', 'running', 'starting', 'down', 'broken'),
    runs: count,
    failures: count,
    timeouts: count,
    dropped: { ...count, description: 'Events dropped because the queue was full.' },
    refused: { ...count, description: 'Events refused by the breaker.' },
    queue: count,
    running: count,
    'restarts?': count,
    'pid?': count,
    breaker: text(),
    'retry_at?': time,
    'last_run?': time,
    'last_error?': object({ time, message: text() }),
    'p50_ms?': { type: 'number' },
    'p95_ms?': { type: 'number' },
  }),
  Handlers: object({ handlers: list(to('Handler')) }),
}
