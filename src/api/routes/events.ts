import type { MemberQueryFilter, MemberQueryRequest } from '../../events/bus/types.ts'
import { toPayloadFields } from '../../lib/strings.ts'
import { ref } from '../schema/components.ts'
import { fieldsOf, neededText, numberField } from '../server/body.ts'
import { HttpError } from '../server/http-error.ts'
import { decodePayload } from '../server/payload.ts'
import { toProblem } from '../server/problem.ts'
import { isDirectPeerRequest } from '../server/rights.ts'
import {
  BYTES_TYPE,
  JSON_TYPE,
  json,
  NDJSON_TYPE,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const MOST_EVENTS = 1_000
/** A payload of a megabyte in base64 fits. */
const RAISE_LIMIT = 1_500_000

const list = (call: RouteRequest): Promise<RouteResponse> => {
  const { watch, limit = `${MOST_EVENTS}`, since } = call.query
  if (watch !== undefined && since !== undefined) {
    throw new HttpError('query', 'watch and since are both given; keep one')
  }
  const body = (index: string): object => {
    const after = since === undefined ? call.live.eventOf(watch ?? '') : Number(since)
    const most = Math.min(MOST_EVENTS, Number(limit))
    const events = call.api.events.history.since(after ?? 0, MOST_EVENTS)
    // With an index, the events that follow it; without one, the newest.
    const chosen = after === undefined ? events.slice(-most) : events.slice(0, most)
    // A caller that goes on watching from here must not miss events that did not fit.
    const last = chosen.at(-1)
    const next = last && after !== undefined ? call.live.eventIndex(last.index) : index
    return { index: next, events: chosen }
  }
  // Which handler took an event is added later, without a new index.
  return longPoll(call, 'events', body, { etag: 'body' })
}

const raise = async ({ api, body }: RouteRequest): Promise<RouteResponse> => {
  const fields = fieldsOf(body, ['name', 'payload', 'payload_base64'])
  await api.events.raise(neededText(fields, 'name'), decodePayload(fields), { origin: 'http' })
  return { status: 202 }
}

/** The filter of a query; `ask` checks what is in it. */
const filterOf = (value: unknown): MemberQueryFilter | undefined => {
  if (value === undefined) return undefined
  const filter = fieldsOf(value, ['nodes', 'role', 'tags'])
  if (Object.keys(filter).length > 0) return filter as MemberQueryFilter
  throw new HttpError('json', 'filter: is empty; leave it out to ask everybody')
}

const askOf = (body: unknown): MemberQueryRequest => {
  const known = ['name', 'payload', 'payload_base64', 'filter', 'timeout_ms']
  const fields = fieldsOf(body, known)
  const filter = filterOf(fields['filter'])
  const timeoutMs = numberField(fields, 'timeout_ms', { least: 50, most: 60_000 })
  return {
    name: neededText(fields, 'name'),
    payload: decodePayload(fields),
    ...(filter && { filter }),
    ...(timeoutMs !== undefined && { timeoutMs }),
  }
}

async function* records(call: RouteRequest, request: MemberQueryRequest) {
  for await (const record of call.api.events.ask(request, call.signal)) {
    if (record.type === 'end') yield record
    else {
      const { type, id, name, payload } = record
      yield { type, id, name, ...toPayloadFields(payload) }
    }
  }
}

type Shown = ReturnType<typeof records> extends AsyncGenerator<infer Record> ? Record : never

async function* asLines(
  first: IteratorResult<Shown>,
  rest: AsyncGenerator<Shown>,
): AsyncGenerator<string> {
  try {
    if (!first.done) yield `${JSON.stringify(first.value)}\n`
    for await (const record of rest) yield `${JSON.stringify(record)}\n`
  } catch (error) {
    yield `${JSON.stringify({ type: 'error', error: toProblem(error) })}\n`
  } finally {
    await rest.return(undefined)
  }
}

const ask = async (call: RouteRequest): Promise<RouteResponse> => {
  const request = askOf(call.body)
  call.live.hold.query(call.signal)
  const asked = records(call, request)
  if (call.header('accept')?.includes(NDJSON_TYPE)) {
    // Waits for the first record, so that a refused query gets its own HTTP status.
    return { type: NDJSON_TYPE, body: asLines(await asked.next(), asked) }
  }
  const answers: object[] = []
  for await (const { type, ...record } of asked) {
    if (type === 'answer') answers.push(record)
    else return json({ answers, ...record })
  }
  return json({ answers, answered: answers.length })
}

const body = (call: RouteRequest): RouteResponse => {
  const { api, live, params, signal } = call
  const { digest = '' } = params
  const bytes = api.events.body(digest)
  if (!bytes) {
    const why = `the payload ${digest.slice(0, 50)} is not kept here, or not any more`
    throw new HttpError('not-found', why)
  }
  // Other callers must not delay nodes that need the payload to handle the event.
  live.hold[isDirectPeerRequest(call) ? 'nodeBody' : 'body'](signal)
  return { type: BYTES_TYPE, body: bytes }
}

export const eventRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/bodies/{digest}',
    right: 'read',
    isForGossip: true,
    summary: 'The payload of a large event, as raw bytes.',
    gives: { [BYTES_TYPE]: { type: 'string', contentMediaType: BYTES_TYPE } },
    also: {
      404: 'This node does not have the payload, or no longer has it.',
      503: 'Too many payloads are being read.',
    },
    handle: body,
  },
  {
    method: 'GET',
    path: '/v1/events',
    right: 'read',
    summary: 'The latest events of this node, the oldest first.',
    query: {
      since: {
        pattern: /^\d{1,15}$/,
        meaning: 'Only events after this number, the `index` of an event.',
      },
      limit: {
        pattern: /^[1-9]\d{0,3}$/,
        meaning: 'The maximum number of events. The default is 1000.',
      },
      ...WATCH_PARAMS,
    },
    gives: { [JSON_TYPE]: ref('Events') },
    handle: list,
  },
  {
    method: 'POST',
    path: '/v1/events',
    right: 'events',
    summary: 'Raises an event in the whole cluster.',
    takes: ref('Raise'),
    bodyLimit: RAISE_LIMIT,
    gives: {},
    also: {
      202: 'Serf accepted the event.',
      413: 'The payload is too large for an event with this name.',
      429: 'Too many events. This one was not raised.',
    },
    handle: raise,
  },
  {
    method: 'POST',
    path: '/v1/queries',
    right: 'events',
    summary:
      'Asks a query. With `Accept: application/x-ndjson`, each answer is sent as soon as it arrives.',
    takes: ref('Ask'),
    gives: { [JSON_TYPE]: ref('Answers'), [NDJSON_TYPE]: ref('AskRecord') },
    also: {
      413: 'The payload is too large for a query.',
      503: 'Too many queries are running.',
    },
    handle: ask,
  },
]
