import { request as httpRequest, type IncomingMessage } from 'node:http'
import { type Duplex, Readable } from 'node:stream'
import type { EngineEndpoint } from '../endpoint/endpoint.ts'
import { DockerError } from '../errors.ts'
import { createDeadline, type Deadline } from './deadline.ts'
import { toConnectionError } from './wire-errors.ts'

type EngineRequest = {
  /** For messages: `inspect container web`. */
  operation: string
  method: string
  path: string
  headers: Record<string, string>
  body?: Buffer | AsyncIterable<unknown> | undefined
  /** Requests an upgrade to a raw connection. */
  upgrade?: boolean | undefined
  /** Whether the connection may stay open for a long time. */
  isLongLived?: boolean | undefined
  timeoutMs: number | undefined
  signal?: AbortSignal | undefined
}

export type EngineResponse = {
  response: IncomingMessage
  /** The raw connection, if the engine accepted the upgrade. */
  socket?: Duplex
  /** Still running: whoever reads the body must reset or end it. */
  deadline: Deadline
}

/** Sends one request and resolves when the response headers arrive. */
export const sendRequest = (
  endpoint: EngineEndpoint,
  options: EngineRequest,
): Promise<EngineResponse> =>
  new Promise((resolve, reject) => {
    const { operation, method, path, headers, body, signal } = options
    if (signal?.aborted) return reject(signal.reason)
    const length = Buffer.isBuffer(body) ? { 'Content-Length': body.length } : {}
    const upgrade = options.upgrade ? { Connection: 'Upgrade', Upgrade: 'tcp' } : {}
    // Not `Connection: close`: the engine might close before reading the whole request, losing its response.
    const request = httpRequest({
      ...((options.isLongLived && endpoint.streamTarget) || endpoint.target),
      method,
      path,
      headers: { Host: 'docker', Connection: 'keep-alive', ...upgrade, ...headers, ...length },
    })
    const deadline = createDeadline(request, (ms) => timeoutError(operation, ms), signal)
    deadline.reset(options.timeoutMs)

    request.on('error', (error) => {
      deadline.end()
      reject(toConnectionError(operation, error, { at: endpoint.at, signal }))
    })
    request.on('response', (response) => {
      // Destroying the response needs an error listener. The reader gets the error itself.
      response.on('error', () => {})
      response.on('close', () => {
        deadline.end()
        // The response may end before the request body is completely sent.
        request.destroy()
      })
      deadline.setTarget(response)
      resolve({ response, deadline })
    })
    request.on('upgrade', (response, socket, head) => {
      if (head.length > 0) socket.unshift(head)
      socket.on('error', () => {})
      socket.on('close', () => deadline.end())
      deadline.setTarget(socket)
      resolve({ response, socket, deadline })
    })

    if (body === undefined || Buffer.isBuffer(body)) request.end(body)
    else upload(body, request, () => deadline.reset(options.timeoutMs))
  })

const upload = (
  source: AsyncIterable<unknown>,
  request: ReturnType<typeof httpRequest>,
  onProgress: () => void,
): void => {
  const body = source instanceof Readable ? source : Readable.from(source, { objectMode: false })
  body.on('data', onProgress)
  body.on('error', (error) => request.destroy(error))
  request.on('close', () => body.destroy())
  body.pipe(request)
}

export const timeoutError = (operation: string, ms: number): DockerError =>
  new DockerError('timeout', `${operation}: no answer within ${ms} ms`, {
    facts: { timeoutMs: ms },
  })

/** Yields the response body, and converts connection errors to DockerErrors. */
export async function* readResponseBytes(
  result: EngineResponse,
  options: { operation: string; at: string; signal?: AbortSignal | undefined },
): AsyncGenerator<Buffer, void, undefined> {
  const source: Readable = result.socket ?? result.response
  try {
    for await (const chunk of source) yield chunk
  } catch (error) {
    throw toConnectionError(options.operation, error, options)
  } finally {
    result.deadline.end()
    source.destroy()
  }
}
