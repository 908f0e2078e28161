// The HTTP connection to one engine. It negotiates the API version, puts a deadline on every call,
// and turns error statuses into DockerErrors.

import type { Duplex } from 'node:stream'
import { deferred, readUpTo } from '../../../lib/async.ts'
import type { EngineEndpoint } from '../endpoint/endpoint.ts'
import { DockerError, isDockerError } from '../errors.ts'
import type { Deadline } from './deadline.ts'
import { type EngineResponse, readResponseBytes, sendRequest } from './request.ts'
import { malformedError, toResponseError } from './wire-errors.ts'

const MAX_API_VERSION = '1.48'
const MAX_BODY_BYTES = 32 << 20
const MAX_ERROR_BYTES = 64 << 10

export type EngineCall = {
  /** For messages: `inspect container web`. */
  operation: string
  method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE'
  path: string
  /** Replaces the negotiated API version. */
  version?: string
  /** A list repeats its key. */
  query?: Record<string, string | readonly string[] | number | boolean | undefined>
  headers?: Record<string, string>
  /** Sent as JSON. */
  json?: unknown
  /** Raw bytes. */
  body?: Buffer | AsyncIterable<unknown>
  /** Covers the whole response in `json`, and its headers in `open`. Default: the client's timeout. */
  timeoutMs?: number
  /** Whether the response may stream for as long as the program runs. */
  isLongLived?: boolean
  signal?: AbortSignal | undefined
}

/** A streaming response. Its deadline is stopped; `withIdleTimeout` uses it between chunks. */
export type EngineStream = {
  headers: Record<string, string | string[] | undefined>
  bytes: AsyncGenerator<Buffer, void, undefined>
  /** The writable side, after an upgrade. */
  socket?: Duplex
  deadline: Deadline
  /** For callers that do not read to the end. */
  close(): void
}

export type EngineConnection = {
  /** Whether it is reached over a network, which may be slow. */
  isRemote(): boolean
  /** For calls that read. */
  timeoutMs: number
  /** For calls that create, start or remove. */
  writeTimeoutMs: number
  /** Negotiated at the first call, then cached. */
  apiVersion(): Promise<string>
  /** Known from the same negotiation. */
  isPodman(): Promise<boolean>
  /** The newest version that the engine has, which may exceed the negotiated one. */
  newestApiVersion(): Promise<string>
  /** Negotiates the version again. */
  ping(): Promise<string>
  /** The parsed response; undefined if it has no body (204, 304). */
  json(call: EngineCall): Promise<unknown>
  open(call: EngineCall): Promise<EngineStream>
  /** Like `open`, but upgrades to a bidirectional connection. */
  upgrade(call: EngineCall): Promise<EngineStream>
  /** A connection on which nothing has been sent, for HTTP/2. The caller sets its deadlines. */
  dial(): Promise<Duplex>
}

export const createConnection = (endpoint: EngineEndpoint, timeoutMs: number): EngineConnection => {
  let negotiated: Promise<string> | undefined
  let isPodman = false
  let newest = ''

  const bytes = (result: EngineResponse, call: EngineCall) =>
    readResponseBytes(result, { operation: call.operation, at: endpoint.at, signal: call.signal })

  const send = async (
    call: EngineCall,
    prefix: string,
    upgrade = false,
  ): Promise<EngineResponse> => {
    const json = call.json === undefined ? undefined : Buffer.from(JSON.stringify(call.json))
    const result = await sendRequest(endpoint, {
      operation: call.operation,
      method: call.method ?? 'GET',
      path: `${prefix}${call.path}${formatQuery(call.query)}`,
      headers: { ...(json && { 'Content-Type': 'application/json' }), ...call.headers },
      body: json ?? call.body,
      upgrade,
      isLongLived: call.isLongLived,
      timeoutMs: call.timeoutMs ?? timeoutMs,
      signal: call.signal,
    })
    const status = result.response.statusCode ?? 0
    if ((status >= 200 && status < 300) || status === 304 || result.socket) return result
    const { text } = await readAll(bytes(result, call), call.operation, MAX_ERROR_BYTES)
    throw toResponseError(call.operation, status, text)
  }

  const negotiate = async (): Promise<string> => {
    const call: EngineCall = { operation: 'ping the Docker engine', path: '/_ping' }
    const result = await send(call, '')
    await readAll(bytes(result, call), call.operation, MAX_ERROR_BYTES)
    isPodman = result.response.headers['libpod-api-version'] !== undefined
    const engineVersion = result.response.headers['api-version']
    if (typeof engineVersion === 'string' && /^\d+\.\d+$/.test(engineVersion)) {
      newest = engineVersion
      return minVersion(engineVersion, MAX_API_VERSION)
    }
    throw new DockerError(
      'malformed',
      `${call.operation}: the server at ${endpoint.at} is not a Docker engine`,
    )
  }

  const ping = (): Promise<string> => {
    const negotiation = negotiate()
    negotiated = negotiation
    return negotiation.catch((error) => {
      if (negotiated === negotiation) negotiated = undefined
      throw error
    })
  }

  const apiVersion = (): Promise<string> => negotiated ?? ping()

  /** Forgets the version after a lost connection, since a different engine may respond next. */
  const sendVersioned = async (call: EngineCall, upgrade = false): Promise<EngineResponse> => {
    const version = await unlessAborted(apiVersion(), call.signal)
    try {
      return await send(call, `/v${call.version ?? version}`, upgrade)
    } catch (error) {
      if (isDockerError(error, 'unreachable') || isDockerError(error, 'closed'))
        negotiated = undefined
      throw error
    }
  }

  const open = async (call: EngineCall, upgrade = false): Promise<EngineStream> => {
    const result = await sendVersioned(call, upgrade)
    const { response, socket, deadline } = result
    deadline.reset(undefined)
    return {
      headers: response.headers,
      bytes: bytes(result, call),
      deadline,
      close: () => (socket ?? response).destroy(),
      ...(socket && { socket }),
    }
  }

  return {
    isRemote: () => endpoint.target.socketPath === undefined,
    timeoutMs,
    writeTimeoutMs: 6 * timeoutMs,
    apiVersion,
    isPodman: () => apiVersion().then(() => isPodman),
    newestApiVersion: () => apiVersion().then(() => newest),
    ping,
    dial: async () => (await import('./dial.ts')).dial(endpoint),
    open: (call) => open(call),
    upgrade: (call) => open(call, true),
    async json(call) {
      const result = await sendVersioned(call)
      const { text } = await readAll(bytes(result, call), call.operation, MAX_BODY_BYTES)
      // Podman confirms a network's connect and disconnect in plain text, and a tag with an empty line.
      if (['', '\n', 'OK\n'].includes(text)) return undefined
      try {
        return JSON.parse(text)
      } catch (error) {
        throw malformedError(call.operation, 'the response is truncated or not JSON', text, error)
      }
    },
  }
}

/** Yields the stream's bytes, and fails with `timeout` if the engine is silent for `idleMs`. */
export async function* withIdleTimeout(
  { bytes, deadline }: EngineStream,
  idleMs: number,
): AsyncGenerator<Buffer, void, undefined> {
  try {
    for (;;) {
      // The timer runs only while we wait for the engine, not while the consumer works.
      deadline.reset(idleMs)
      const next = await bytes.next()
      deadline.reset(undefined)
      if (next.done) return
      yield next.value
    }
  } finally {
    await bytes.return()
  }
}

/** Buffers all of `bytes`. Throws `malformed` beyond `maxBytes`. */
export const readAll = async (
  bytes: AsyncIterable<Buffer>,
  operation: string,
  maxBytes: number,
): Promise<{ text: string; data: Buffer }> => {
  const data = await readUpTo(bytes, maxBytes)
  if (data.length <= maxBytes) return { data, text: data.toString('utf8') }
  throw new DockerError('malformed', `${operation}: the response is larger than ${maxBytes} bytes`)
}

const formatQuery = (query: EngineCall['query'] = {}): string => {
  const pairs = Object.entries(query).flatMap(([key, value]) =>
    [value ?? []].flat().map((item) => `${key}=${encodeURIComponent(item)}`),
  )
  return pairs.length > 0 ? `?${pairs.join('&')}` : ''
}

/** The version negotiation is shared, so one caller's abort must not cancel it for the others. */
const unlessAborted = async <T>(promise: Promise<T>, signal?: AbortSignal): Promise<T> => {
  if (!signal) return promise
  const aborted = deferred<never>()
  const onAbort = () => aborted.reject(signal.reason)
  if (signal.aborted) onAbort()
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    return await Promise.race([aborted.promise, promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

const minVersion = (first: string, second: string): string => {
  const parse = (version: string) => version.split('.').map(Number) as [number, number]
  const [a, b] = [parse(first), parse(second)]
  return a[0] < b[0] || (a[0] === b[0] && a[1] <= b[1]) ? first : second
}
