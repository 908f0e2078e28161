import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import type { Duplex } from 'node:stream'
import { MEMBER_HEADER } from '../catalog/member-header.ts'
import { type Within, within } from '../lib/within.ts'
import { PeerError, peerErrorOf } from './errors.ts'
import { type Credentials, clientTls } from './tls.ts'

/** Where a channel is; `id` absent: any member of the cluster may answer there, as at a seed. */
export type PeerPlace = { host: string; port: number; id?: string }

export type PeerCall = {
  /** With its query. */
  path: string
  headers?: Readonly<Record<string, string>>
  /** How long the answer may take to begin, connecting and proving included. */
  answerMs: number
  signal: AbortSignal
}

export type PeerAnswer = {
  status: number
  headers: IncomingHttpHeaders
  /** As it comes, no faster than it is read. */
  body: AsyncIterable<Buffer>
}

/** All calls to other nodes; each rejects with PeerError, or with the reason of an abort. */
export type Dial = {
  /** GET; the body must be read, or the signal aborted. */
  open(place: PeerPlace, call: PeerCall): Promise<PeerAnswer>
  /** GET, with the whole body; `answerMs` is for all of it. */
  read(
    place: PeerPlace,
    call: PeerCall & { mostBytes: number },
  ): Promise<{ status: number; headers: IncomingHttpHeaders; body: Buffer }>
  /** CONNECT: a bare connection to what `path` names there. */
  tunnel(place: PeerPlace, call: PeerCall): Promise<Duplex>
  close(): void
}

/** A connection that says nothing is asked after so long whether its other end is still there. */
const ALIVE_MS = 15_000
const MOST_CONNECTIONS = 256
/** Connections that were kept may all have ended meanwhile. */
const TRIES = 3

/** Connections to the channels of other nodes, kept for a while and used again. */
export const createDial = (credentials: Credentials): Dial => {
  const tls = clientTls(credentials)
  const agent = new Agent({
    ...tls,
    keepAlive: true,
    keepAliveMsecs: ALIVE_MS,
    maxFreeSockets: 1,
    maxTotalSockets: MOST_CONNECTIONS,
  })

  const open = async (place: PeerPlace, call: PeerCall): Promise<PeerAnswer> => {
    const until = within(call.signal, call.answerMs, () => timedOut(place, call))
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
    read: async (place, { mostBytes, ...call }) => {
      const until = within(call.signal, call.answerMs, () => timedOut(place, call))
      try {
        const { body, ...answer } = await open(place, { ...call, signal: until.signal })
        return { ...answer, body: await gather(body, place, mostBytes) }
      } finally {
        until.end()
      }
    },
    tunnel: async (place, call) => {
      const { signal, end } = within(call.signal, call.answerMs, () => timedOut(place, call))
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

const openOnce = async (agent: Agent, place: PeerPlace, call: PeerCall): Promise<Opened> => {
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

const ask = (agent: Agent, { host, port }: PeerPlace, { path, headers, signal }: PeerCall) => {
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
  place: PeerPlace,
  { signal, end }: Within,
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
  place: PeerPlace,
  mostBytes: number,
): Promise<Buffer> => {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of body) {
    bytes += piece.length
    if (bytes > mostBytes) {
      const why = `it sends more than ${mostBytes} bytes`
      throw new PeerError('peer-answer', `${deed(place)}: ${why}`)
    }
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

const deed = ({ host, port, id }: PeerPlace): string => {
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  return id === undefined ? `ask the node at ${address}` : `ask ${id} at ${address}`
}

const timedOut = (place: PeerPlace, { answerMs }: Pick<PeerCall, 'answerMs'>): PeerError =>
  new PeerError('peer-timeout', `${deed(place)}: no answer within ${answerMs} ms`, {
    retryable: true,
  })

const failureOf = (place: PeerPlace, error: unknown, signal: AbortSignal): unknown =>
  signal.aborted ? signal.reason : peerErrorOf(deed(place), error)
