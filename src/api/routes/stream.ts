// `/v1/stream`: catalog changes and events as server-sent events. A client holds only a cursor into
// the shared journal and the event history, and gets a `reset` if they no longer reach back to it.

import type { ReplicaSnapshot } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { type ReplicaInfo, toReplicaInfos } from '../../cluster/catalog/replicas/replica-info.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'
import type { NodeApi } from '../server/node-api.ts'
import { type ApiRoute, EVENT_STREAM_TYPE, type RouteRequest } from '../server/route.ts'
import type { ChangeTracker } from '../server/watch/change-tracker.ts'

const HEARTBEAT_MS = 15_000
/** Events read from the history at a time. */
const EVENT_BATCH_SIZE = 100

type StreamTopic = 'catalog' | 'events' | 'replicas'
const TOPICS: readonly StreamTopic[] = ['catalog', 'events', 'replicas']
const DEFAULT_TOPICS = 'catalog,events'

/** A client's position. Its message id is `<catalog index>~<event index>`. */
type StreamCursor = { catalog: string; events: string }

/** A malformed id gives a cursor that matches no index, which causes a reset. */
const parseCursor = (id: string): StreamCursor => {
  const [, catalog = 'none', events = 'none'] = /^([\w.]{1,64})~([\w.]{1,64})$/.exec(id) ?? []
  return { catalog, events }
}

const currentCursor = (tracker: ChangeTracker): StreamCursor => ({
  catalog: tracker.index('catalog'),
  events: tracker.index('events'),
})

const formatMessage = (type: string, { catalog, events }: StreamCursor, data: string): string =>
  `event: ${type}\nid: ${catalog}~${events}\ndata: ${data}\n\n`

/** Yields the catalog changes after the cursor, and advances the cursor. */
function* catalogMessages(tracker: ChangeTracker, cursor: StreamCursor): Generator<string> {
  const version = tracker.parseCatalogIndex(cursor.catalog)
  const entries = version === undefined ? undefined : tracker.journal.since(version)
  if (entries === undefined) {
    cursor.catalog = tracker.index('catalog')
    yield formatMessage(
      'reset',
      cursor,
      JSON.stringify({ topic: 'catalog', index: cursor.catalog }),
    )
    return
  }
  for (const entry of entries) {
    cursor.catalog = tracker.catalogIndex(entry.version)
    yield formatMessage('catalog', cursor, entry.json)
  }
}

/** Yields one batch of the events after the cursor, and advances the cursor. */
function* eventMessages(
  { history }: NodeApi['events'],
  tracker: ChangeTracker,
  cursor: StreamCursor,
): Generator<string> {
  const after = tracker.parseEventIndex(cursor.events)
  const { last } = history
  const records =
    after === undefined || after > last ? undefined : history.since(after, EVENT_BATCH_SIZE)
  // The history drops its oldest events, so check that the batch starts right after the cursor.
  const [first] = records ?? []
  const hasGap = first !== undefined && after !== undefined && first.index > after + 1
  if (records === undefined || hasGap) {
    cursor.events = tracker.eventIndex(hasGap ? first.index - 1 : last)
    yield formatMessage('reset', cursor, JSON.stringify({ topic: 'events', index: cursor.events }))
  }
  if (records === undefined) return
  for (const record of records) {
    cursor.events = tracker.eventIndex(record.index)
    yield formatMessage('event', cursor, JSON.stringify(record))
  }
  if (records.length === 0) cursor.events = tracker.eventIndex(last)
}

/** Returns a function that gives all replicas at its first call, and after that what has changed. */
const createReplicaDiffer = ({ replicas }: NodeApi) => {
  let last: { version: number; texts: ReadonlyMap<string, string> } | undefined
  return (): { complete: boolean; replicas: ReplicaInfo[]; removed: string[] } | undefined => {
    const [before, snapshot] = [last, replicas.snapshot()]
    if (before?.version === snapshot.version) return undefined
    const all = toReplicaInfos(snapshot).replicas
    const texts = serializeReplicas(snapshot)
    last = { version: snapshot.version, texts }
    const changed = all.filter(({ id }) => before?.texts.get(id) !== texts.get(id))
    const removed = [...(before?.texts.keys() ?? [])].filter((id) => !texts.has(id))
    if (before && changed.length + removed.length === 0) return undefined
    return { complete: !before, replicas: changed, removed }
  }
}

/** By replica id. All clients share it. */
const serializeReplicas = memoizeFrozen(
  (snapshot: ReplicaSnapshot): ReadonlyMap<string, string> =>
    new Map(toReplicaInfos(snapshot).replicas.map((info) => [info.id, JSON.stringify(info)])),
)

/** Yields the messages for one client until it disconnects. */
export async function* streamChanges(
  request: Pick<RouteRequest, 'api' | 'tracker' | 'signal' | 'header' | 'query'>,
  topics: readonly StreamTopic[],
  heartbeatMs = HEARTBEAT_MS,
): AsyncGenerator<string> {
  const { api, tracker, signal } = request
  const lastId = request.header('last-event-id') || request.query['after']
  const cursor = lastId ? parseCursor(lastId) : currentCursor(tracker)
  const diffReplicas = topics.includes('replicas') ? createReplicaDiffer(api) : undefined
  let heartbeatAt = performance.now() + heartbeatMs
  yield formatMessage('hello', cursor, JSON.stringify({ index: cursor.catalog }))
  while (!signal.aborted) {
    const start = currentCursor(tracker)
    if (topics.includes('catalog')) yield* catalogMessages(tracker, cursor)
    else cursor.catalog = start.catalog
    if (topics.includes('events')) yield* eventMessages(api.events, tracker, cursor)
    else cursor.events = start.events
    for (let change = diffReplicas?.(); change; change = diffReplicas?.())
      yield formatMessage('replicas', cursor, JSON.stringify(change))
    const latest = currentCursor(tracker)
    if (cursor.catalog !== latest.catalog || cursor.events !== latest.events) continue
    await tracker.notifier.wait(Math.max(0, heartbeatAt - performance.now()), signal)
    // The heartbeat comment lets both ends detect a dead connection. A wake-up may concern only
    // other clients, so it must not postpone the heartbeat.
    if (performance.now() < heartbeatAt) continue
    heartbeatAt = performance.now() + heartbeatMs
    yield ': still here\n\n'
  }
}

export const streamRoute: ApiRoute = {
  method: 'GET',
  path: '/v1/stream',
  right: 'read',
  summary:
    'Catalog changes and events as server-sent events. After a reconnect with `Last-Event-ID` the stream resumes. `reset` means that messages were lost in between.',
  query: {
    topics: {
      pattern: /^(catalog|events|replicas)(,(?!\1)(catalog|events|replicas)){0,2}$/,
      description:
        'Any of `catalog`, `events` and `replicas`, separated by commas. The default is the first two.',
    },
    after: {
      pattern: /^[\w.~]{1,129}$/,
      description: 'The id of the last message read, for clients that cannot send headers.',
    },
  },
  produces: { [EVENT_STREAM_TYPE]: { type: 'string' } },
  handle: (request) => {
    const requested = (request.query['topics'] ?? DEFAULT_TOPICS).split(',')
    const topics = TOPICS.filter((topic) => requested.includes(topic))
    return {
      type: EVENT_STREAM_TYPE,
      headers: { 'cache-control': 'no-store', 'x-accel-buffering': 'no' },
      body: streamChanges(request, topics),
    }
  },
}
