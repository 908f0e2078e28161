import { isMemberName } from '../../../cluster/catalog/fields.ts'
import { pause } from '../../../lib/time.ts'
import { maxQueryBytes, type SerfFilter } from './recipients.ts'

export type SerfQuery = SerfFilter & {
  name: string
  payload: Uint8Array
  timeoutMs?: number
  requestAck?: boolean
}
export type SerfAnswer = { type: 'ack' | 'response' | 'done'; from: string; payload: Uint8Array }

/** The part of the Serf client that queries use. */
export type QuerySerf = {
  query(request: SerfQuery, signal: AbortSignal): AsyncIterable<SerfAnswer>
}

type QueryWithRetryOptions = {
  serf: QuerySerf
  /** The id of the querying member. */
  self: string
  /** The members that have not answered yet. */
  waiting(): Iterable<string>
  signal: AbortSignal
  retryAfterMs?: number
}

/** A member acknowledges a query within a third of this time. */
const RETRY_AFTER_MS = 1_000

/**
 * Yields the responses to a query, and `done` at the end. Gossip is random: among five members, about
 * one query in 150 misses one of them. Members that have not acknowledged the query are queried once
 * more, by name.
 */
export async function* queryWithRetry(
  request: SerfQuery,
  { serf, self, waiting, signal, retryAfterMs = RETRY_AFTER_MS }: QueryWithRetryOptions,
): AsyncGenerator<SerfAnswer, void, undefined> {
  const stop = new AbortController()
  const running = AbortSignal.any([signal, stop.signal])
  const acknowledged = new Set<string>()
  type StreamItem = { stream: AsyncIterator<SerfAnswer>; result: IteratorResult<SerfAnswer> }
  const streams = new Map<AsyncIterator<SerfAnswer>, Promise<StreamItem>>()
  const read = (stream: AsyncIterator<SerfAnswer>): void => {
    streams.set(
      stream,
      stream.next().then((result) => ({ stream, result })),
    )
  }
  const send = (query: SerfQuery): void =>
    read(serf.query({ ...query, requestAck: true }, running)[Symbol.asyncIterator]())

  const { name, payload, timeoutMs } = request
  const hasTimeToRetry = timeoutMs === undefined || timeoutMs > retryAfterMs
  let retryTimer = hasTimeToRetry ? pause(retryAfterMs, running) : undefined
  let done: SerfAnswer | undefined
  try {
    send(request)
    while (streams.size > 0) {
      const next = await Promise.race([...streams.values(), ...(retryTimer ? [retryTimer] : [])])
      if (running.aborted) return
      if (!next) {
        retryTimer = undefined
        const filterNodes = namesThatFit(name, payload, self, waiting(), acknowledged)
        const remaining = timeoutMs === undefined ? {} : { timeoutMs: timeoutMs - retryAfterMs }
        if (filterNodes.length > 0) send({ name, payload, filterNodes, ...remaining })
        continue
      }
      const { stream, result } = next
      // A stream that ends without `done` has lost the connection, and so has the other.
      if (result.done) return
      if (result.value.type === 'done') {
        done = result.value
        streams.delete(stream)
        continue
      }
      acknowledged.add(result.value.from)
      read(stream)
      yield result.value
    }
    if (done) yield done
  } finally {
    stop.abort()
    await Promise.allSettled(streams.values())
  }
}

/** The members to retry, as far as their names fit into a query. The rest time out. */
const namesThatFit = (
  name: string,
  payload: Uint8Array,
  self: string,
  waiting: Iterable<string>,
  acknowledged: ReadonlySet<string>,
): string[] => {
  const names: string[] = []
  for (const id of waiting) {
    if (acknowledged.has(id) || !isMemberName(id)) continue
    if (maxQueryBytes(name, self, { filterNodes: [...names, id] }) < payload.length) break
    names.push(id)
  }
  return names
}
