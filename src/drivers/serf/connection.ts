import { connect, type Socket } from 'node:net'
import { deferred } from '../../lib/async.ts'
import type { RpcChannel } from './channel.ts'
import { decodeValues, encodeRequest } from './codec.ts'
import { SerfError } from './errors.ts'
import { PendingRequests } from './pending-requests.ts'
import { createParser, WireStringSchema, wireStruct, wireUint } from './wire-schema.ts'

type RpcConnectionOptions = {
  host: string
  port: number
  timeoutMs: number
  signal?: AbortSignal
}

/** A TCP connection that matches responses to requests. The handshake is left to the caller. */
type RpcConnection = {
  channel: RpcChannel
  /** Resolves when the connection has closed: with the reason, or with undefined if we closed it. */
  closed: Promise<SerfError | undefined>
  close: () => void
}

/** `signal` aborts the attempt or, later, closes the connection. Throws SerfError `connect`. */
export const openConnection = async (options: RpcConnectionOptions): Promise<RpcConnection> => {
  const socket = await openSocket(options)
  const pending = new PendingRequests()
  const closed = deferred<SerfError | undefined>()
  let reason: SerfError | undefined

  const end = (error: SerfError, isLocalClose: boolean) => {
    if (reason) return
    reason = error
    options.signal?.removeEventListener('abort', close)
    socket.destroy()
    pending.close(error, isLocalClose)
    closed.resolve(isLocalClose ? undefined : error)
  }
  const close = () => end(new SerfError('closed', 'the connection was closed'), true)
  options.signal?.addEventListener('abort', close, { once: true })
  if (options.signal?.aborted) close()

  const channel: RpcChannel = {
    pending,
    timeoutMs: options.timeoutMs,
    assertOpen: () => {
      if (reason) throw new SerfError('closed', 'serf connection is closed', { cause: reason })
    },
    send: (command, seq, body) => {
      // Requests of one tick leave together, so that Serf runs them back to back.
      socket.cork()
      process.nextTick(() => socket.uncork())
      socket.write(encodeRequest(command, seq, body))
    },
    close: (error) => end(error, false),
  }
  void readResponses(socket, pending)
    .then(() => new SerfError('closed', 'serf closed the connection'))
    .catch((error: unknown) =>
      error instanceof SerfError
        ? error
        : new SerfError('closed', 'the connection broke', { cause: error }),
    )
    .then((error) => end(error, false))
  return { channel, closed: closed.promise, close }
}

/** Dispatches each response to its pending request without blocking. Returns at the end of the stream. */
const readResponses = async (socket: Socket, pending: PendingRequests): Promise<void> => {
  let headerAwaitingBody: { seq: number; errorText: string } | undefined
  for await (const value of decodeValues(socket)) {
    const header = headerAwaitingBody ?? parseHeader(value)
    const request = pending.get(header.seq)
    if (!request) {
      throw new SerfError('malformed', `serf responded to Seq ${header.seq}, which was never sent`)
    }
    if (!headerAwaitingBody && request.expectsBody(header.errorText)) {
      headerAwaitingBody = header
      continue
    }
    request.onResponse(header.errorText, headerAwaitingBody ? value : undefined)
    headerAwaitingBody = undefined
  }
}

// {Seq: uint64, Error: str}
const parseHeader = createParser(
  wireStruct({ Seq: wireUint(), Error: WireStringSchema }, (fields) => ({
    seq: fields.Seq,
    errorText: fields.Error,
  })),
)

const openSocket = ({ host, port, timeoutMs, signal }: RpcConnectionOptions): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true })
    const settle = () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
    }
    const fail = (cause: unknown) => {
      settle()
      socket.destroy()
      const message = `connect to serf at ${host}:${port}`
      reject(new SerfError('connect', message, { cause, facts: { host, port } }))
    }
    const onAbort = () => fail(signal?.reason)
    const timer = setTimeout(() => fail(`no connection within ${timeoutMs} ms`), timeoutMs)
    signal?.addEventListener('abort', onAbort, { once: true })
    // Never removed: an error after the read loop has ended must not crash the process.
    socket.on('error', fail)
    socket.once('connect', () => {
      settle()
      resolve(socket)
    })
    if (signal?.aborted) onAbort()
  })
