import { Agent, type IncomingMessage, type RequestOptions, request } from 'node:http'
import { Agent as TlsAgent, request as tlsRequest } from 'node:https'
import { ApiError } from './api-error.ts'
import type { ConnectOptions } from './api-types.ts'

export type TransportCall = {
  method?: 'GET' | 'POST'
  headers?: Record<string, string>
  body?: string
  /** The longest wait for the response to start, and for each chunk of it. */
  timeoutMs: number
  signal: AbortSignal
}

type Transport = {
  /** The response body. Rejects with ApiError unless the status is 2xx. */
  text(path: string, call: TransportCall): Promise<string>
  /** The response body as it arrives. */
  chunks(path: string, call: TransportCall): AsyncGenerator<string, void, undefined>
  close(): void
}

const DEFAULT_URL = 'http://127.0.0.1:7380'
const MAX_RESPONSE_CHARS = 64 * 1024 * 1024

/** A replica with `x-serfnode.api` has these variables. Its token goes to no other address. */
const withReplicaDefaults = (options: ConnectOptions): ConnectOptions => {
  const { SERFNODE_API_URL: baseUrl, SERFNODE_API_TOKEN: token } = process.env
  const hasTarget = options.baseUrl !== undefined || options.socketPath !== undefined
  return hasTarget || !baseUrl || !token ? options : { token, ...options, baseUrl }
}

/** HTTP over a unix socket or TCP, with keep-alive connections. */
export const createTransport = (given: ConnectOptions): Transport => {
  const options = withReplicaDefaults(given)
  const url = new URL(
    options.socketPath === undefined ? (options.baseUrl ?? DEFAULT_URL) : 'http://localhost',
  )
  const isTls = url.protocol === 'https:'
  if (!isTls && url.protocol !== 'http:')
    throw new TypeError(`connect: ${url.protocol} is not HTTP`)
  const agent = isTls ? new TlsAgent({ keepAlive: true }) : new Agent({ keepAlive: true })
  const sendRequest = isTls ? tlsRequest : request
  const target: RequestOptions =
    options.socketPath === undefined
      ? { hostname: url.hostname.replace(/^\[|\]$/g, ''), port: url.port }
      : { socketPath: options.socketPath }
  const bearer = options.token === undefined ? {} : { authorization: `Bearer ${options.token}` }
  const prefix = url.pathname.replace(/\/$/, '')
  const { node } = options
  const resolvePath = (path: string): string =>
    prefix + (node === undefined ? path : `/v1/nodes/${encodeURIComponent(node)}${path.slice(3)}`)

  const open = (path: string, call: TransportCall): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const { method = 'GET', headers, body, timeoutMs, signal } = call
      const type = body === undefined ? {} : { 'content-type': 'application/json' }
      const length = body === undefined ? {} : { 'content-length': `${Buffer.byteLength(body)}` }
      let response: IncomingMessage | undefined
      const outgoing = sendRequest(
        {
          ...target,
          agent,
          method,
          path: resolvePath(path),
          timeout: timeoutMs,
          signal,
          headers: { accept: 'application/json', ...type, ...length, ...bearer, ...headers },
        },
        (incoming) => {
          response = incoming
          resolve(incoming)
        },
      )
      // Once the response has started, destroying the request would report only a closed connection.
      outgoing.on('timeout', () => (response ?? outgoing).destroy(timeoutError(path, timeoutMs)))
      outgoing.on('error', (error) => reject(toCallError(path, error, signal)))
      outgoing.end(body)
    })

  async function* chunks(
    path: string,
    call: TransportCall,
  ): AsyncGenerator<string, void, undefined> {
    const response = await open(path, call)
    response.setEncoding('utf8')
    const { statusCode: status = 0 } = response
    try {
      if (status >= 200 && status < 300) yield* response as AsyncIterable<string>
      else throw parseProblem(path, status, await readAll(response))
    } catch (error) {
      throw toCallError(path, error, call.signal)
    } finally {
      if (!response.complete) response.destroy()
    }
  }

  return {
    chunks,
    text: (path, call) => readAll(chunks(path, call)),
    close: () => agent.destroy(),
  }
}

const readAll = async (chunks: AsyncIterable<string>): Promise<string> => {
  let text = ''
  for await (const chunk of chunks) {
    text += chunk
    if (text.length > MAX_RESPONSE_CHARS) throw new Error('the response is too large')
  }
  return text
}

const timeoutError = (path: string, ms: number): ApiError =>
  new ApiError(`${path}: no answer within ${ms} ms`, { status: 0, code: 'timeout' })

/** An abort keeps its reason. Everything else becomes an ApiError. */
const toCallError = (path: string, error: unknown, signal: AbortSignal): unknown => {
  if (signal.aborted) return signal.reason
  if (error instanceof ApiError) return error
  const message = `${path}: ${error instanceof Error ? error.message || error.name : error}`
  return new ApiError(message, { status: 0, code: 'unreachable', cause: error })
}

const parseProblem = (path: string, status: number, text: string): ApiError => {
  try {
    const { detail, code } = JSON.parse(text)
    return new ApiError(`${path}: ${detail}`, { status, code: String(code) })
  } catch {
    return new ApiError(`${path}: status ${status}`, { status, code: 'unknown' })
  }
}
