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

/** What asking needs of Serf. */
export type QuerySerf = {
  query(request: SerfQuery, signal: AbortSignal): AsyncIterable<SerfAnswer>
}

export type QueryWithRetryOptions = {
  serf: QuerySerf
  /** The member that asks. */
  self: string
  /** The members that have not answered yet. */
  waiting(): Iterable<string>
  signal: AbortSignal
  againMs?: number
}

/** A member that receives the query reports it within a third of this time. */
const AGAIN_MS = 1_000

/**
 * Gives the answers to a query, and `done` at the end. Gossip is random: among five members, about one query
 * in 150 does not reach everybody. Serf reports which members have received it. The others are asked once
 * more, by name.
 */
export async function* queryWithRetry(
  request: SerfQuery,
  { serf, self, waiting, signal, againMs = AGAIN_MS }: QueryWithRetryOptions,
): AsyncGenerator<SerfAnswer, void, undefined> {
  const over = new AbortController()
  const either = AbortSignal.any([signal, over.signal])
  const heard = new Set<string>()
  type Next = { stream: AsyncIterator<SerfAnswer>; result: IteratorResult<SerfAnswer> }
  const streams = new Map<AsyncIterator<SerfAnswer>, Promise<Next>>()
  const read = (stream: AsyncIterator<SerfAnswer>): void => {
    streams.set(
      stream,
      stream.next().then((result) => ({ stream, result })),
    )
  }
  const send = (query: SerfQuery): void =>
    read(serf.query({ ...query, requestAck: true }, either)[Symbol.asyncIterator]())

  const { name, payload, timeoutMs } = request
  const isLong = timeoutMs === undefined || timeoutMs > againMs
  let again = isLong ? pause(againMs, either) : undefined
  let last: SerfAnswer | undefined
  try {
    send(request)
    while (streams.size > 0) {
      const next = await Promise.race([...streams.values(), ...(again ? [again] : [])])
      if (either.aborted) return
      if (!next) {
        again = undefined
        const filterNodes = namesThatFit(name, payload, self, waiting(), heard)
        const rest = timeoutMs === undefined ? {} : { timeoutMs: timeoutMs - againMs }
        if (filterNodes.length > 0) send({ name, payload, filterNodes, ...rest })
        continue
      }
      const { stream, result } = next
      // Without `done` the connection is lost, and with it the other query.
      if (result.done) return
      if (result.value.type === 'done') {
        last = result.value
        streams.delete(stream)
        continue
      }
      heard.add(result.value.from)
      read(stream)
      yield result.value
    }
    if (last) yield last
  } finally {
    over.abort()
    await Promise.allSettled(streams.values())
  }
}

/** Some wait in vain where not all names fit: Serf's queries have little room. */
const namesThatFit = (
  name: string,
  payload: Uint8Array,
  self: string,
  waiting: Iterable<string>,
  heard: ReadonlySet<string>,
): string[] => {
  const names: string[] = []
  for (const id of waiting) {
    if (heard.has(id) || !isMemberName(id)) continue
    if (maxQueryBytes(name, self, { filterNodes: [...names, id] }) < payload.length) break
    names.push(id)
  }
  return names
}
