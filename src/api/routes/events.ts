import type { MemberQueryRequest } from '../../events/bus/types.ts'
import { toPayloadFields } from '../../lib/strings.ts'
import type { ApiBody } from '../schema/components.ts'
import { EmitEventBodySchema, QueryBodySchema } from '../schema/requests.ts'
import { HttpError } from '../server/http-error.ts'
import { toProblem } from '../server/problem.ts'
import { isDirectPeerRequest } from '../server/rights.ts'
import {
  type ApiRoute,
  BYTES_TYPE,
  JSON_TYPE,
  json,
  NDJSON_TYPE,
  type RouteRequest,
  type RouteResponse,
  routeWithBody,
  toJsonLine,
} from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const MAX_EVENTS = 1_000
/** Fits a 1 MB payload in base64. */
const MAX_EVENT_BODY_BYTES = 1_500_000

type QueryLine = Exclude<ApiBody<'AskRecord'>, { type: 'error' }>

const listEvents = (request: RouteRequest): Promise<RouteResponse> => {
  const { api, tracker, query } = request
  const { watch, since } = query
  if (watch !== undefined && since !== undefined) {
    throw new HttpError('query', 'watch and since cannot be combined')
  }
  const limit = Math.min(MAX_EVENTS, Number(query['limit'] ?? MAX_EVENTS))
  const render = (index: string): ApiBody<'Events'> => {
    const after = since === undefined ? tracker.parseEventIndex(watch ?? '') : Number(since)
    const available = api.events.history.since(after ?? 0, MAX_EVENTS)
    // With a cursor, return the events that follow it; without one, the newest.
    const events = after === undefined ? available.slice(-limit) : available.slice(0, limit)
    // A client that continues from this index must not miss the events beyond the limit.
    const last = events.at(-1)
    return { index: last && after !== undefined ? tracker.eventIndex(last.index) : index, events }
  }
  // Handler results are added to an event later, without a new index.
  return longPoll(request, 'events', render, { etagFrom: 'body' })
}

/** `payload` is sent as it is if it is a string, and as JSON text otherwise. */
const decodePayload = ({ payload, payload_base64: base64 }: ApiBody<'Raise'>): Uint8Array => {
  if (payload === undefined) return Buffer.from(base64 ?? '', 'base64')
  if (base64 !== undefined) {
    throw new HttpError('json', 'payload and payload_base64 cannot be combined')
  }
  try {
    return Buffer.from(typeof payload === 'string' ? payload : JSON.stringify(payload))
  } catch (error) {
    // JSON.parse accepts deeper nesting than JSON.stringify.
    throw new HttpError('json', 'payload is nested too deeply', { cause: error })
  }
}

const toMemberQuery = (body: ApiBody<'Ask'>): MemberQueryRequest => ({
  name: body.name,
  payload: decodePayload(body),
  ...(body.filter && { filter: body.filter }),
  ...(body.timeout_ms !== undefined && { timeoutMs: body.timeout_ms }),
})

async function* queryMembers(
  { api, signal }: RouteRequest,
  query: MemberQueryRequest,
): AsyncGenerator<QueryLine> {
  for await (const record of api.events.ask(query, signal)) {
    if (record.type === 'end') yield record
    else {
      const { type, id, name, payload } = record
      yield { type, id, name, ...toPayloadFields(payload) }
    }
  }
}

async function* toNdjson(
  first: IteratorResult<QueryLine>,
  rest: AsyncGenerator<QueryLine>,
): AsyncGenerator<string> {
  try {
    if (!first.done) yield toJsonLine(first.value)
    for await (const record of rest) yield toJsonLine(record)
  } catch (error) {
    yield toJsonLine<ApiBody<'AskRecord'>>({ type: 'error', error: toProblem(error) })
  } finally {
    await rest.return(undefined)
  }
}

const runQuery = async (request: RouteRequest, body: ApiBody<'Ask'>): Promise<RouteResponse> => {
  const query = toMemberQuery(body)
  request.limiter.acquire('query', request.signal)
  const records = queryMembers(request, query)
  if (request.header('accept')?.includes(NDJSON_TYPE)) {
    // Wait for the first record, so that a rejected query gets its own HTTP status.
    return { type: NDJSON_TYPE, body: toNdjson(await records.next(), records) }
  }
  const answers: ApiBody<'Answer'>[] = []
  for await (const record of records) {
    if (record.type === 'end') {
      const { type: _, ...summary } = record
      return json<ApiBody<'Answers'>>({ answers, ...summary })
    }
    const { type: _, ...answer } = record
    answers.push(answer)
  }
  return json<ApiBody<'Answers'>>({ answers, answered: answers.length })
}

const getLargePayload = (request: RouteRequest): RouteResponse => {
  const { api, limiter, params, signal } = request
  const { digest = '' } = params
  const bytes = api.events.body(digest)
  if (!bytes) {
    const message = `this node does not have the payload ${digest.slice(0, 50)}; it may have expired`
    throw new HttpError('not-found', message)
  }
  // Other clients must not delay nodes that need the payload to handle the event.
  limiter.acquire(isDirectPeerRequest(request) ? 'peerPayload' : 'payload', signal)
  return { type: BYTES_TYPE, body: bytes }
}

export const eventRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/bodies/{digest}',
    right: 'read',
    isNeededByPeers: true,
    summary: 'The payload of a large event, as raw bytes.',
    produces: { [BYTES_TYPE]: { type: 'string', contentMediaType: BYTES_TYPE } },
    statuses: {
      404: 'This node does not have the payload, or no longer has it.',
      503: 'Too many payloads are being read.',
    },
    handle: getLargePayload,
  },
  {
    method: 'GET',
    path: '/v1/events',
    right: 'read',
    summary: 'The latest events of this node, oldest first.',
    query: {
      since: {
        pattern: /^\d{1,15}$/,
        description: 'Only events after this number, the `index` of an event.',
      },
      limit: {
        pattern: /^[1-9]\d{0,3}$/,
        description: 'The maximum number of events. The default is 1000.',
      },
      ...WATCH_PARAMS,
    },
    produces: { [JSON_TYPE]: 'Events' },
    handle: listEvents,
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/events',
    right: 'events',
    summary: 'Emits an event to the whole cluster.',
    body: { schema: EmitEventBodySchema, maxBytes: MAX_EVENT_BODY_BYTES },
    statuses: {
      202: 'Serf accepted the event.',
      413: 'The payload is too large for an event with this name.',
      429: 'Too many events. This one was not emitted.',
    },
    handle: async ({ api }, body) => {
      await api.events.raise(body.name, decodePayload(body), { origin: 'http' })
      return { status: 202 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/queries',
    right: 'events',
    summary:
      'Sends a query. With `Accept: application/x-ndjson`, each answer is sent as soon as it arrives.',
    body: { schema: QueryBodySchema },
    produces: { [JSON_TYPE]: 'Answers', [NDJSON_TYPE]: 'AskRecord' },
    statuses: {
      413: 'The payload is too large for a query.',
      503: 'Too many queries are running.',
    },
    handle: runQuery,
  }),
  {
    method: 'GET',
    path: '/v1/handlers',
    right: 'read',
    summary: 'The handlers of this node, with their runs, failures, queues and durations.',
    produces: { [JSON_TYPE]: 'Handlers' },
    handle: ({ api }) => json<ApiBody<'Handlers'>>({ handlers: api.handlers() }),
  },
]
