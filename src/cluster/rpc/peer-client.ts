import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import type { Duplex } from 'node:stream'
import type { TimeoutSignal } from '../../lib/async.ts'
import { createTimeoutSignal } from '../../lib/async.ts'
import { PeerError, toPeerError } from './errors.ts'
import type { PeerCredentials } from './tls.ts'
import { clientTls } from './tls.ts'

/** Where a channel is; `id` absent: any member of the cluster may answer there, as at a seed. */
export type PeerAddress = { host: string; port: number; id?: string }

export type PeerRequest = {
  /** With its query. */
  path: string
  headers?: Readonly<Record<string, string>>
  /** How long the answer may take to begin, connecting and proving included. */
  answerMs: number
  signal: AbortSignal
}

export type PeerResponse = {
  status: number
  headers: IncomingHttpHeaders
  /** As it comes, no faster than it is read. */
  body: AsyncIterable<Buffer>
}

/** All calls to other nodes; each rejects with PeerError, or with the reason of an abort. */
export type PeerClient = {
  /** GET; the body must be read, or the signal aborted. */
  open(place: PeerAddress, call: PeerRequest): Promise<PeerResponse>
  /** GET, with the whole body; `answerMs` is for all of it. */
  read(
    place: PeerAddress,
    call: PeerRequest & { maxBytes: number },
  ): Promise<{ status: number; headers: IncomingHttpHeaders; body: Buffer }>
  /** CONNECT: a bare connection to what `path` names there. */
  tunnel(place: PeerAddress, call: PeerRequest): Promise<Duplex>
  close(): void
}

/** A connection that says nothing is asked after so long whether its other end is still there. */
const ALIVE_MS = 15_000
const MOST_CONNECTIONS = 256
/** Connections that were kept may all have ended meanwhile. */
const TRIES = 3

/** Connections to the channels of other nodes, kept for a while and used again. */
export const createPeerClient = (credentials: PeerCredentials): PeerClient => {
  const tls = clientTls(credentials)
  const agent = new Agent({
    ...tls,
    keepAlive: true,
    keepAliveMsecs: ALIVE_MS,
    maxFreeSockets: 1,
    maxTotalSockets: MOST_CONNECTIONS,
  })

  const open = async (place: PeerAddress, call: PeerRequest): Promise<PeerResponse> => {
    const until = createTimeoutSignal(call.signal, call.answerMs, () => timedOut(place, call))
    const { signal } = until
    try {
      const answer = await openOnce(agent, place, { ...call, signal })
      until.began()
      return { ...answer, body: bodyOf(answer.body, place, until) }
    } catch (error) {
      until.end()
      throw failureOf(place, error, signal)
    }
  }
  return {
    open,
    read: async (place, { maxBytes, ...call }) => {
      const until = createTimeoutSignal(call.signal, call.answerMs, () => timedOut(place, call))
      try {
        const { body, ...answer } = await open(place, { ...call, signal: until.signal })
        return { ...answer, body: await gather(body, place, maxBytes) }
      } finally {
        until.end()
      }
    },
    tunnel: async (place, call) => {
      const { signal, end } = createTimeoutSignal(call.signal, call.answerMs, () =>
        timedOut(place, call),
      )
      try {
        // Not on a kept connection, which may have ended.
        const how = { agent: new Agent(tls), method: 'CONNECT', path: call.path, signal }
        const [, socket] = await once(
          request({ ...how, host: place.host, port: place.port }).end(),
          'connect',
        )
        return socket.setKeepAlive(true, ALIVE_MS)
      } catch (error) {
        throw failureOf(place, error, signal)
      } finally {
        end()
      }
    },
    close: () => agent.destroy(),
  }
}

type Opened = { status: number; headers: IncomingHttpHeaders; body: IncomingMessage }

const openOnce = async (agent: Agent, place: PeerAddress, call: PeerRequest): Promise<Opened> => {
  for (let tries = 1; ; tries++) {
    const { answer, wasKept } = ask(agent, place, call)
    try {
      const body = await answer
      const { statusCode: status = 0, headers } = body
      const answers = headers[MEMBER_HEADER]
      if (place.id === undefined || answers === place.id) return { status, headers, body }
      body.destroy()
      const who = typeof answers === 'string' ? answers.slice(0, 128) : 'no member'
      throw new PeerError('peer-other', `${deed(place)}: ${who} is at that address now`)
    } catch (error) {
      if (call.signal.aborted || tries >= TRIES || !wasKept()) throw error
    }
  }
}

const ask = (agent: Agent, { host, port }: PeerAddress, { path, headers, signal }: PeerRequest) => {
  const asked = request({
    agent,
    host,
    port,
    path,
    signal,
    maxHeaderSize: 8 * 1024,
    headers: { accept: 'application/json', ...headers },
  })
  const answer = new Promise<IncomingMessage>((resolve, reject) => {
    asked.once('response', resolve)
    // After the answer has begun, the body tells what breaks it off.
    asked.on('error', reject)
  })
  asked.end()
  return { answer, wasKept: () => asked.reusedSocket }
}

/** What breaks it off is told as ours. */
async function* bodyOf(
  body: IncomingMessage,
  place: PeerAddress,
  { signal, end }: TimeoutSignal,
): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* body as AsyncIterable<Buffer>
  } catch (error) {
    throw failureOf(place, error, signal)
  } finally {
    if (!body.complete) body.destroy()
    end()
  }
}

const gather = async (
  body: AsyncIterable<Buffer>,
  place: PeerAddress,
  maxBytes: number,
): Promise<Buffer> => {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of body) {
    bytes += piece.length
    if (bytes > maxBytes) {
      const why = `it sends more than ${maxBytes} bytes`
      throw new PeerError('peer-answer', `${deed(place)}: ${why}`)
    }
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

const deed = ({ host, port, id }: PeerAddress): string => {
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  return id === undefined ? `ask the node at ${address}` : `ask ${id} at ${address}`
}

const timedOut = (place: PeerAddress, { answerMs }: Pick<PeerRequest, 'answerMs'>): PeerError =>
  new PeerError('peer-timeout', `${deed(place)}: no answer within ${answerMs} ms`, {
    retryable: true,
  })

const failureOf = (place: PeerAddress, error: unknown, signal: AbortSignal): unknown =>
  signal.aborted ? signal.reason : toPeerError(deed(place), error)

/** Whoever answers on the peer channel says its member id by this header. */
export const MEMBER_HEADER = 'x-serfnode-member'
