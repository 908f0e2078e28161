import { setMaxListeners } from 'node:events'
import { ApiError } from './api-error.ts'
import type {
  AskOptions,
  Channel,
  Child,
  ConnectOptions,
  EventRecord,
  Keys,
  Leader,
  Members,
  Name,
  NodeStatus,
  Replicas,
  Services,
  StreamMessage,
  StreamOptions,
} from './api-types.ts'
import type { HandlerAskRecord, Payload } from './handler-types.ts'
import { encodePayload, toAskRecord, toQuery } from './payloads.ts'
import { withReconnect } from './reconnect.ts'
import { parseServerSentEvent, splitStream } from './stream-parsing.ts'
import { createTransport, type TransportCall } from './transport.ts'

const WATCH_WAIT_MS = 60_000
/** The server sends a heartbeat every 15 s. */
const STREAM_IDLE_TIMEOUT_MS = 40_000
/** Longer than the maximum timeout of a query. */
const QUERY_TIMEOUT_MS = 65_000
/** Children may take a long time to stop. */
const STOP_TIMEOUT_MS = 600_000
/** A node retries for 20 s, and each attempt may take a while. */
const ROTATE_TIMEOUT_MS = 90_000

type Watchable = {
  members: Members
  services: Services
  replicas: Replicas
  node: NodeStatus
  children: { index: string; children: readonly Child[] }
}

/** Selects replicas by the names of their project and their service. */
export type ReplicaFilter = { project?: string; service?: string }

/** The filter is only for `replicas`. */
export type WatchOptions = ReplicaFilter & {
  /** Only for `services`. */
  role?: string
  signal?: AbortSignal
}

/** A client for the HTTP API of one node. Calls reject with ApiError. */
export type Serfnode = {
  members(): Promise<Members['members']>
  /** The services, optionally of one role, oldest first. */
  services(role?: string): Promise<Services['services']>
  /** The replicas of Compose services, ready or not. */
  replicas(filter?: ReplicaFilter): Promise<Replicas['replicas']>
  node(): Promise<NodeStatus>
  children(): Promise<readonly Child[]>
  /** What the role names resolve to on this node. */
  names(): Promise<readonly Name[]>
  /** The state of the peer channel to each other member. */
  channels(): Promise<readonly Channel[]>
  /** The latest events of the node, oldest first. */
  events(options?: { since?: number; limit?: number }): Promise<readonly EventRecord[]>
  /** Emits a user event to the whole cluster. */
  raise(name: string, payload?: Payload): Promise<void>
  /** Sends a query. Yields answers as they arrive, then a final record with the members that stayed silent. */
  ask(name: string, payload?: Payload, options?: AskOptions): AsyncIterable<HandlerAskRecord>
  /** The leader of each role. */
  leaders(): Promise<readonly Leader[]>
  /** Makes this node the leader of its role; the newest claim wins. */
  lead(): Promise<{ role: string; epoch: number }>
  /** Hides the service of this node, and stops its children after a delay. Needs the right `control`. */
  drain(): Promise<void>
  /** Puts a drained node back into service. Needs the right `control`, as do the three child actions. */
  undrain(): Promise<void>
  restartChild(name: string): Promise<void>
  stopChild(name: string): Promise<void>
  startChild(name: string): Promise<void>
  /** The epochs of the gossip key. */
  keys(): Promise<Keys>
  /** Replaces the gossip key in the whole cluster. Needs the right `control`. */
  rotateKeys(options?: { signal?: AbortSignal }): Promise<Keys>
  /** Yields the current state, then the state after each change. Reconnects if the node is unavailable. */
  watch<W extends keyof Watchable>(what: W, options?: WatchOptions): AsyncIterable<Watchable[W]>
  /** Changes and events from now on. After a reconnect it resumes without a gap, or yields a `reset`. */
  stream(options?: StreamOptions): AsyncIterable<StreamMessage>
  /** Ends all calls, watches and streams. */
  close(): void
}

/** Creates a client for one node. It connects at the first call. */
export const connect = (options: ConnectOptions = {}): Serfnode => {
  const transport = createTransport(options)
  const closed = new AbortController()
  // Each call adds a listener, and Node warns about a leak beyond ten.
  setMaxListeners(0, closed.signal)
  const timeoutMs = options.timeoutMs ?? 10_000
  const withCloseSignal = (signal?: AbortSignal): AbortSignal =>
    signal ? AbortSignal.any([closed.signal, signal]) : closed.signal

  const get = async <T>(path: string, call: Partial<TransportCall> = {}): Promise<T> => {
    const signal = call.signal ?? closed.signal
    return parseJson(path, await transport.text(path, { timeoutMs, ...call, signal }))
  }
  const post = async (path: string, body?: object, ms = timeoutMs): Promise<void> => {
    const text = body === undefined ? {} : { body: JSON.stringify(body) }
    const signal = closed.signal
    await transport.text(path, { method: 'POST', ...text, timeoutMs: ms, signal })
  }
  const childAction = (action: string) => (name: string) =>
    post(
      `/v1/children/${encodeURIComponent(name)}/${action}`,
      undefined,
      options.timeoutMs ?? STOP_TIMEOUT_MS,
    )

  async function* ask(
    name: string,
    payload: Payload | undefined,
    { signal, timeoutMs: ms, ...filter }: AskOptions = {},
  ): AsyncGenerator<HandlerAskRecord, void, undefined> {
    const body = {
      name,
      ...encodePayload(payload),
      ...(Object.keys(filter).length > 0 && { filter }),
      ...(ms !== undefined && { timeout_ms: ms }),
    }
    const headers = { accept: 'application/x-ndjson' }
    const call: TransportCall = {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      timeoutMs: QUERY_TIMEOUT_MS,
      signal: withCloseSignal(signal),
    }
    for await (const line of splitStream(transport.chunks('/v1/queries', call), '\n')) {
      yield toAskRecord(parseJson('/v1/queries', line))
    }
  }

  async function* watch<W extends keyof Watchable>(
    what: W,
    { role, project, service, signal: callerSignal }: WatchOptions = {},
  ): AsyncGenerator<Watchable[W], void, undefined> {
    const signal = withCloseSignal(callerSignal)
    let index = 'none'
    const poll = async function* (): AsyncGenerator<Watchable[W]> {
      const path = `/v1/${what}${toQuery({ watch: index, wait: `${WATCH_WAIT_MS}ms`, role, project, service })}`
      const state = await get<Watchable[W]>(path, { timeoutMs: WATCH_WAIT_MS + timeoutMs, signal })
      const hasChanged = state.index !== index
      index = state.index
      if (hasChanged) yield state
    }
    for await (const state of withReconnect(() => repeat(poll, signal), signal)) yield state
  }

  async function* stream({
    topics,
    after,
    signal: callerSignal,
  }: StreamOptions = {}): AsyncGenerator<StreamMessage, void, undefined> {
    const signal = withCloseSignal(callerSignal)
    let lastId = after
    const path = topics
      ? `/v1/stream?topics=${[...new Set(topics)].sort().join(',')}`
      : '/v1/stream'
    const readStream = async function* (): AsyncGenerator<StreamMessage> {
      const headers: Record<string, string> =
        lastId === undefined ? {} : { 'last-event-id': lastId }
      const chunks = transport.chunks(path, { headers, timeoutMs: STREAM_IDLE_TIMEOUT_MS, signal })
      for await (const block of splitStream(chunks, '\n\n')) {
        const message = parseServerSentEvent(block)
        if (!message) continue
        lastId = message.id
        const streamMessage = toStreamMessage(message)
        if (streamMessage) yield streamMessage
      }
    }
    yield* withReconnect(readStream, signal)
  }

  return {
    members: async () => (await get<Members>('/v1/members')).members,
    services: async (role) => (await get<Services>(`/v1/services${toQuery({ role })}`)).services,
    replicas: async ({ project, service } = {}) =>
      (await get<Replicas>(`/v1/replicas${toQuery({ project, service })}`)).replicas,
    node: () => get('/v1/node'),
    children: async () => (await get<Watchable['children']>('/v1/children')).children,
    leaders: async () => (await get<{ leaders: Leader[] }>('/v1/leaders')).leaders,
    lead: () => get('/v1/lead', { method: 'POST', timeoutMs }),
    drain: () => post('/v1/drain', undefined, STOP_TIMEOUT_MS),
    undrain: () => post('/v1/undrain', undefined, STOP_TIMEOUT_MS),
    names: async () => (await get<{ names: Name[] }>('/v1/names')).names,
    channels: async () => (await get<{ channels: Channel[] }>('/v1/channels')).channels,
    events: async ({ since, limit } = {}) =>
      (await get<{ events: EventRecord[] }>(`/v1/events${toQuery({ since, limit })}`)).events,
    raise: (name, payload) => post('/v1/events', { name, ...encodePayload(payload) }),
    ask,
    restartChild: childAction('restart'),
    stopChild: childAction('stop'),
    startChild: childAction('start'),
    keys: () => get('/v1/keys'),
    rotateKeys: ({ signal } = {}) =>
      get('/v1/keys/rotate', {
        method: 'POST',
        timeoutMs: ROTATE_TIMEOUT_MS,
        signal: withCloseSignal(signal),
      }),
    watch,
    stream,
    close: () => {
      closed.abort(new ApiError('the client is closed', { status: 0, code: 'closed' }))
      transport.close()
    },
  }
}

/** Repeats a long poll without pausing in between. */
async function* repeat<T>(
  poll: () => AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T, void, undefined> {
  while (!signal.aborted) yield* poll()
}

/** Another program may be listening at the API's address. */
const parseJson = <T>(path: string, text: string): T => {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new ApiError(`${path}: the response is not JSON`, { status: 200, code: 'unknown', cause })
  }
}

const toStreamMessage = ({
  event,
  id,
  data,
}: {
  event: string
  id: string
  data: string
}): StreamMessage | undefined => {
  const parsed = JSON.parse(data)
  switch (event) {
    case 'catalog':
      return { type: 'catalog', id, stale: parsed.stale, changes: parsed.changes }
    case 'event':
      return { type: 'event', id, event: parsed }
    case 'replicas':
      return { type: 'replicas', id, ...parsed }
    case 'reset':
      return { type: 'reset', id, topic: parsed.topic }
    default:
      return undefined
  }
}
