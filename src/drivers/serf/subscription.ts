import { deferred } from '../../lib/async.ts'
import { call } from './call.ts'
import { endsConnection, type RpcChannel, toRefusalError } from './channel.ts'
import type { SerfStreamCommand } from './command.ts'
import { stop } from './commands/stop.ts'
import { SerfError } from './errors.ts'
import { RecordQueue } from './record-queue.ts'

/**
 * A stream of records for one consumer. The loop ends on abort, when we close the connection, or when
 * a query is done. It throws SerfError if Serf refuses the command or the connection is lost.
 *
 * A slow consumer does not slow the connection down: up to 4096 records are buffered, and newer ones
 * are dropped and counted in `dropped`. Serf also silently drops what it cannot send, so a consumer
 * that needs an accurate list must poll `members` anyway.
 */
export type SerfStream<T> = AsyncIterable<T> & {
  /** Resolves when the stream is active: everything that happens from then on is in it. */
  readonly ready: Promise<void>
  readonly dropped: number
}

type SubscribeOptions = {
  signal?: AbortSignal
  /** Records buffered for a slow consumer. */
  limit?: number
  /** The deadline for the last record, for streams that have one. */
  endsWithinMs?: number
}

/** No stream has this Seq, so stopping it does nothing. */
const NO_STREAM = 0

/** Sends a streaming command immediately, without waiting for the first read. */
export const subscribe = <Request, Item>(
  channel: RpcChannel,
  command: SerfStreamCommand<Request, Item>,
  request: Request,
  { signal, limit = 4096, endsWithinMs }: SubscribeOptions = {},
): SerfStream<Item> => {
  channel.assertOpen()
  const body = command.request(request)
  const queue = new RecordQueue<Item>(limit)
  const ready = deferred()
  // A caller that ignores `ready` gets the same error from the loop.
  ready.promise.catch(() => {})
  let isAccepted = false
  let isSettled = false

  const settle = (): boolean => {
    if (isSettled) return false
    isSettled = true
    clearTimeout(timer)
    signal?.removeEventListener('abort', cancel)
    return true
  }
  const finish = (last: Item[]) => {
    if (settle()) queue.end(last)
  }
  const fail = (error: SerfError) => {
    if (!settle()) return
    ready.reject(error)
    queue.fail(error)
  }
  // Queries cannot be stopped. Records that arrive after this are discarded.
  const sendStop = () => {
    if (command.isLast) return
    call(channel, stop, { seq }).catch(() => {
      // `stop` only fails if the connection has closed, which ends the stream too.
    })
  }
  const cancel = () => {
    if (!settle()) return
    ready.reject(new SerfError('closed', `serf ${command.name}: cancelled before it began`))
    queue.discard()
    if (isAccepted) sendStop()
  }
  // Serf responds before it starts streaming, and reads the next command only after that. So the
  // response to a second command proves that no record will be missed.
  const waitUntilStreaming = async (): Promise<void> => {
    if (!command.isLast) await call(channel, stop, { seq: NO_STREAM })
  }
  const failAfter = (ms: number) => () =>
    fail(new SerfError('timeout', `serf ${command.name}: no answer within ${ms} ms`))

  const seq = channel.pending.add((seq) => ({
    // The first response is only a header; each later one is a header and a record.
    expectsBody: () => isAccepted,
    onResponse: (errorText, body) => {
      if (isAccepted) {
        const record = command.record(body)
        if (record === undefined) return
        if (!command.isLast?.(record)) return queue.push(record)
        channel.pending.remove(seq)
        return finish([record])
      }
      if (errorText) {
        channel.pending.remove(seq)
        const error = toRefusalError(command.name, errorText)
        fail(error)
        if (endsConnection(errorText)) channel.close(error)
        return
      }
      isAccepted = true
      if (isSettled) return sendStop()
      clearTimeout(timer)
      if (endsWithinMs !== undefined) timer = setTimeout(failAfter(endsWithinMs), endsWithinMs)
      waitUntilStreaming().then(ready.resolve, ready.reject)
    },
    onClose: (error, isLocalClose) => {
      const wrapped = new SerfError(error.code, `serf ${command.name}: ${error.message}`, {
        cause: error,
        retryable: error.retryable,
      })
      ready.reject(wrapped)
      if (isLocalClose) finish([])
      else fail(wrapped)
    },
  }))
  let timer = setTimeout(failAfter(channel.timeoutMs), channel.timeoutMs)
  signal?.addEventListener('abort', cancel, { once: true })

  if (signal?.aborted) {
    channel.pending.remove(seq)
    cancel()
  } else {
    channel.send(command.name, seq, body)
  }
  return {
    ready: ready.promise,
    get dropped() {
      return queue.dropped
    },
    [Symbol.asyncIterator]: () => queue.read(cancel),
  }
}
