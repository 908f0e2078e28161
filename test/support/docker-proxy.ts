import { rm } from 'node:fs/promises'
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type RequestOptions,
  type ServerResponse,
} from 'node:http'
import { connect, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { deferred } from '../../src/lib/async.ts'

type ProxyFault =
  /** The request is forwarded after `ms`. */
  | { type: 'delay'; ms: number }
  /** The proxy answers instead of the engine. */
  | { type: 'status'; status: number; message?: string }
  /** The request is accepted but never answered or forwarded. */
  | { type: 'hang' }
  /** The connection is closed after `bytes` of the response body. */
  | { type: 'truncate'; bytes: number }
  /** The connection is closed without forwarding the request. */
  | { type: 'drop' }
  /** The engine handles the request, but the connection is closed before the response. */
  | { type: 'lose-answer' }

export type FaultRule = {
  method?: string
  /** Matched against path and query without the API version: `/containers/json?all=true`. */
  path: RegExp
  fault: ProxyFault
  /** How many requests it applies to. Defaults to all. */
  times?: number
}

export type DockerProxy = {
  socketPath: string
  /** Every request so far, including those with a fault: `GET /containers/json?all=true`. */
  requests: string[]
  /** Adds a rule; the first matching rule applies. Returns a function that removes it. */
  fault(rule: FaultRule): () => void
  /** Removes all rules. Requests that hang keep hanging. */
  heal(): void
  /** Closes all open connections, such as event streams. */
  cut(): void
  close(): Promise<void>
}

/**
 * A fault-injecting proxy in front of the engine at `upstream`. It passes streams and upgraded connections
 * (exec, attach). Its socket can be mounted into containers.
 */
export const startDockerProxy = async ({
  socketPath,
  upstream = '/var/run/docker.sock',
}: {
  socketPath: string
  upstream?: string
}): Promise<DockerProxy> => {
  const sockets = new Set<Duplex>()
  const requests: string[] = []
  let rules: FaultRule[] = []

  const matchFault = (request: IncomingMessage): ProxyFault | undefined => {
    const path = (request.url ?? '').replace(/^\/v[\d.]+/, '')
    requests.push(`${request.method} ${path}`)
    const rule = rules.find(
      ({ method, path: pattern, times }) =>
        times !== 0 && (!method || method === request.method) && pattern.test(path),
    )
    if (rule?.times) rule.times -= 1
    return rule?.fault
  }

  const server = createServer((request, response) => {
    const fault = matchFault(request)
    if (fault?.type === 'hang') return
    if (fault?.type === 'drop') return void request.socket.destroy()
    if (fault?.type === 'status') return void refuse(request, response, fault)
    afterDelay(fault, () => forward(request, response, upstream, fault))
  })
  server.on('upgrade', (request: IncomingMessage, client: Socket, head: Buffer) => {
    const fault = matchFault(request)
    client.on('error', () => client.destroy())
    if (fault?.type === 'hang') return
    if (fault?.type === 'drop') return void client.destroy()
    if (fault?.type === 'status') {
      const body = JSON.stringify({ message: fault.message ?? 'fault' })
      const length = `Content-Length: ${Buffer.byteLength(body)}`
      return void client.end(`HTTP/1.1 ${fault.status} Fault\r\n${length}\r\n\r\n${body}`)
    }
    afterDelay(fault, () => tunnel(request, client, head, upstream, fault))
  })
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))
  })
  // Requests may take as long as the engine needs.
  server.requestTimeout = 0
  server.headersTimeout = 0

  await rm(socketPath, { force: true })
  const listening = deferred()
  server.once('error', listening.reject)
  server.listen(socketPath, () => listening.resolve())
  await listening.promise

  const cut = () => {
    for (const socket of sockets) socket.destroy()
  }
  return {
    socketPath,
    requests,
    fault(rule) {
      const added = { ...rule }
      rules.push(added)
      return () => {
        rules = rules.filter((candidate) => candidate !== added)
      }
    },
    heal() {
      rules = []
    },
    cut,
    async close() {
      const closed = deferred()
      server.close(() => closed.resolve())
      cut()
      await closed.promise
    },
  }
}

const afterDelay = (fault: ProxyFault | undefined, proceed: () => void): void => {
  if (fault?.type === 'delay') setTimeout(proceed, fault.ms)
  else proceed()
}

const refuse = (
  request: IncomingMessage,
  response: ServerResponse,
  { status, message = 'fault' }: { status: number; message?: string },
): void => {
  request.resume()
  response.writeHead(status, { 'Content-Type': 'application/json' })
  response.end(JSON.stringify({ message }))
}

const upstreamOptions = (request: IncomingMessage, socketPath: string): RequestOptions => ({
  socketPath,
  method: request.method,
  path: request.url,
  // With `Connection: close` the engine may close before we have sent everything, losing its response.
  headers: { ...request.headers, connection: 'keep-alive' },
  agent: false,
})

const forward = (
  request: IncomingMessage,
  response: ServerResponse,
  upstream: string,
  fault: ProxyFault | undefined,
): void => {
  const upstreamRequest = httpRequest(upstreamOptions(request, upstream))
  upstreamRequest.on('error', () => request.socket.destroy())
  response.on('close', () => upstreamRequest.destroy())
  upstreamRequest.on('response', (upstreamResponse) => {
    if (fault?.type === 'lose-answer') return void request.socket.destroy()
    response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers)
    response.flushHeaders()
    upstreamResponse.on('error', () => request.socket.destroy())
    if (fault?.type !== 'truncate') return void upstreamResponse.pipe(response)
    let remaining = fault.bytes
    upstreamResponse.on('data', (chunk: Buffer) => {
      response.write(chunk.subarray(0, remaining), () => {
        if (remaining <= 0) request.socket.destroy()
      })
      remaining -= chunk.length
    })
    upstreamResponse.on('end', () => request.socket.destroy())
  })
  request.pipe(upstreamRequest)
}

/** Pipes raw bytes in both directions, each of which ends on its own. */
const tunnel = (
  request: IncomingMessage,
  client: Socket,
  head: Buffer,
  upstream: string,
  fault: ProxyFault | undefined,
): void => {
  const engine = connect({ path: upstream, allowHalfOpen: true })
  engine.on('error', () => client.destroy())
  engine.on('close', () => client.destroy())
  client.on('close', () => engine.destroy())
  engine.write(formatHead(request))
  engine.write(head)
  client.pipe(engine)
  if (fault?.type === 'lose-answer') engine.once('data', () => client.destroy())
  else engine.pipe(client)
}

const formatHead = ({ method, url, rawHeaders }: IncomingMessage): string => {
  const lines = rawHeaders.flatMap((text, index) =>
    index % 2 === 0 ? [`${text}: ${rawHeaders[index + 1]}\r\n`] : [],
  )
  return `${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`
}
