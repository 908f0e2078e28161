import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import type { Duplex } from 'node:stream'
import { createTimeoutSignal, readUpTo, type TimeoutSignal } from '../../lib/async.ts'
import { isSecretRetired, PeerError, toPeerError } from './errors.ts'
import { clientTls, type PeerCredentials } from './tls.ts'

/** The response header in which a node states its member id. */
export const MEMBER_HEADER = 'x-serfnode-member'

/** The address of a peer channel. Without `id`, as for a seed, any member may answer there. */
export type PeerAddress = { host: string; port: number; id?: string }

export type PeerRequest = {
  /** Includes the query string. */
  path: string
  headers?: Readonly<Record<string, string>>
  /** Makes it a POST with this body. It may be sent more than once. */
  json?: object
  /** The time limit for the response headers, including the connection and the handshake. */
  timeoutMs: number
  signal: AbortSignal
}

export type PeerResponse = {
  status: number
  headers: IncomingHttpHeaders
  /** Streamed with backpressure. */
  body: AsyncIterable<Buffer>
}

/** Sends requests to other nodes. Each rejects with PeerError, or with the abort reason. */
export type PeerClient = {
  /** The caller must read the body or abort the signal. */
  open(address: PeerAddress, options: PeerRequest): Promise<PeerResponse>
  /** Like `open`, with a buffered body. The time limit covers the body too. */
  read(
    address: PeerAddress,
    options: PeerRequest & { maxBytes: number },
  ): Promise<{ status: number; headers: IncomingHttpHeaders; body: Buffer }>
  /** CONNECT: opens a raw connection to the target that `path` names on that node. */
  tunnel(address: PeerAddress, options: PeerRequest): Promise<Duplex>
  close(): void
}

const JSON_TYPE = 'application/json'
/** The idle time before a TCP keep-alive probe. */
const KEEP_ALIVE_MS = 15_000
const MAX_CONNECTIONS = 256
/** Several pooled connections in a row may turn out to be closed. */
const MAX_ATTEMPTS = 3

/**
 * Creates a client that pools its connections to other nodes. `onRetired` is called when a node
 * refuses a request because the secret behind `credentials` was replaced.
 */
export const createPeerClient = (
  credentials: PeerCredentials,
  onRetired: (address: PeerAddress) => void = () => {},
): PeerClient => {
  const tls = clientTls(credentials)
  const agent = new Agent({
    ...tls,
    keepAlive: true,
    keepAliveMsecs: KEEP_ALIVE_MS,
    maxFreeSockets: 1,
    maxTotalSockets: MAX_CONNECTIONS,
  })

  const open = async (address: PeerAddress, options: PeerRequest): Promise<PeerResponse> => {
    const timeout = createTimeoutSignal(options.signal, options.timeoutMs, () =>
      timeoutError(address, options),
    )
    const { signal } = timeout
    try {
      const response = await openWithRetry(agent, address, { ...options, signal })
      timeout.clearTimer()
      return { ...response, body: streamBody(response.body, address, timeout) }
    } catch (error) {
      timeout.end()
      const failure = toFailure(address, error, signal)
      if (isSecretRetired(failure)) onRetired(address)
      throw failure
    }
  }
  return {
    open,
    read: async (address, { maxBytes, ...options }) => {
      const timeout = createTimeoutSignal(options.signal, options.timeoutMs, () =>
        timeoutError(address, options),
      )
      try {
        const { body, ...response } = await open(address, { ...options, signal: timeout.signal })
        return { ...response, body: await bufferBody(body, address, maxBytes) }
      } finally {
        timeout.end()
      }
    },
    tunnel: async (address, options) => {
      const { signal, end } = createTimeoutSignal(options.signal, options.timeoutMs, () =>
        timeoutError(address, options),
      )
      try {
        // Use a new connection, because a pooled one may be closed.
        const connectOptions = {
          agent: new Agent(tls),
          method: 'CONNECT',
          path: options.path,
          signal,
        }
        const [, socket] = await once(
          request({ ...connectOptions, host: address.host, port: address.port }).end(),
          'connect',
        )
        return socket.setKeepAlive(true, KEEP_ALIVE_MS)
      } catch (error) {
        throw toFailure(address, error, signal)
      } finally {
        end()
      }
    },
    close: () => agent.destroy(),
  }
}

type OpenedResponse = { status: number; headers: IncomingHttpHeaders; body: IncomingMessage }

const openWithRetry = async (
  agent: Agent,
  address: PeerAddress,
  options: PeerRequest,
): Promise<OpenedResponse> => {
  for (let attempt = 1; ; attempt++) {
    const { response, wasReused } = sendRequest(agent, address, options)
    try {
      const body = await response
      const { statusCode: status = 0, headers } = body
      const responder = headers[MEMBER_HEADER]
      if (address.id === undefined || responder === address.id) return { status, headers, body }
      body.destroy()
      const responderName = typeof responder === 'string' ? responder.slice(0, 128) : 'no member'
      throw new PeerError(
        'peer-other',
        `${describeRequest(address)}: ${responderName} is at that address now`,
      )
    } catch (error) {
      if (options.signal.aborted || attempt >= MAX_ATTEMPTS || !wasReused()) throw error
    }
  }
}

const sendRequest = (
  agent: Agent,
  { host, port }: PeerAddress,
  { path, headers, json, signal }: PeerRequest,
) => {
  const outgoing = request({
    agent,
    host,
    port,
    path,
    signal,
    maxHeaderSize: 8 * 1024,
    method: json ? 'POST' : 'GET',
    headers: { accept: JSON_TYPE, ...(json && { 'content-type': JSON_TYPE }), ...headers },
  })
  const response = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.once('response', resolve)
    // Once the response has begun, errors surface through its body.
    outgoing.on('error', reject)
  })
  outgoing.end(json && JSON.stringify(json))
  return { response, wasReused: () => outgoing.reusedSocket }
}

/** Streams the body, converting errors to PeerError. */
async function* streamBody(
  body: IncomingMessage,
  address: PeerAddress,
  { signal, end }: TimeoutSignal,
): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* body as AsyncIterable<Buffer>
  } catch (error) {
    throw toFailure(address, error, signal)
  } finally {
    if (!body.complete) body.destroy()
    end()
  }
}

const bufferBody = async (
  body: AsyncIterable<Buffer>,
  address: PeerAddress,
  maxBytes: number,
): Promise<Buffer> => {
  const bytes = await readUpTo(body, maxBytes)
  if (bytes.length <= maxBytes) return bytes
  const reason = `it sends more than ${maxBytes} bytes`
  throw new PeerError('peer-answer', `${describeRequest(address)}: ${reason}`)
}

const describeRequest = ({ host, port, id }: PeerAddress): string => {
  const hostPort = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  return `request to ${id ?? 'the node'} at ${hostPort}`
}

const timeoutError = (
  address: PeerAddress,
  { timeoutMs }: Pick<PeerRequest, 'timeoutMs'>,
): PeerError =>
  new PeerError('peer-timeout', `${describeRequest(address)}: no answer within ${timeoutMs} ms`, {
    retryable: true,
  })

const toFailure = (address: PeerAddress, error: unknown, signal: AbortSignal): unknown =>
  signal.aborted ? signal.reason : toPeerError(describeRequest(address), error)
