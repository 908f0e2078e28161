import { lstatSync, unlinkSync } from 'node:fs'
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TlsOptions } from 'node:tls'
import { TICK_MS } from '../../../lib/time.ts'
import { createProblem } from '../problem.ts'
import { PROBLEM_TYPE } from '../route.ts'
import { createConnectionLimit } from './connection-limit.ts'
import { createHandshakeTracker } from './handshakes.ts'
import { rejectPipelining } from './reject-pipelining.ts'

/** A unix socket that only root may use, or a TCP address. */
export type ListenAddress = { path: string } | { host: string; port: number }

export type ListenerLimits = {
  connections: number
  /** Connections from one address. */
  perSource: number
  /** Time to receive the headers. */
  headersMs: number
  /** Time to receive the whole request. */
  requestMs: number
  /** A client that reads nothing for this long is disconnected. */
  stalledMs: number
}

export type ListenerTls = {
  tls: TlsOptions
  /**
   * Called for a failed handshake, but not for an aborted one. `code` is Node's, such as
   * `ERR_SSL_...` or `ERR_TLS_HANDSHAKE_TIMEOUT`.
   */
  onRefused(code: string, address: string): void
}

type ListenerOptions = {
  address: ListenAddress
  secure?: ListenerTls | undefined
  limits: ListenerLimits
  onRequest: RequestListener
  onConnect(request: IncomingMessage, socket: Duplex): void
  signal: AbortSignal
  onListening(): void
}

const MAX_HEADER_BYTES = 8 * 1024
const MAX_PENDING_HANDSHAKES = 64

/** Listens until `signal` aborts. Rejects if it cannot bind. */
export const listen = async (options: ListenerOptions): Promise<void> => {
  const { address, secure, limits, signal } = options
  const serverOptions = {
    maxHeaderSize: MAX_HEADER_BYTES,
    headersTimeout: limits.headersMs,
    requestTimeout: limits.requestMs,
    keepAliveTimeout: 20_000,
    connectionsCheckingInterval: Math.min(TICK_MS, limits.headersMs),
    noDelay: true,
  }
  const onRequest = rejectPipelining(options.onRequest)
  const server = secure
    ? createTlsServer({ ...serverOptions, ...secure.tls }, onRequest)
    : createServer(serverOptions, onRequest)
  server.maxHeadersCount = 64
  server.on('connection', createConnectionLimit(limits))
  server.on('connect', options.onConnect)
  const handshakes = createHandshakeTracker(MAX_PENDING_HANDSHAKES)
  if (secure) {
    server.on('connection', handshakes.onConnection)
    server.on('secureConnection', handshakes.onSecureConnection)
    server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => {
      // Other nodes send valid HTTP, so a client that does not gets no response.
      socket.destroy()
      // A connection reset by either side says nothing about the client. Real failures have an ERR_ code.
      const wasAborted = error.code?.startsWith('ERR_') !== true
      if (wasAborted || handshakes.isAuthenticated(socket)) return
      secure.onRefused(error.code ?? '', handshakes.remoteAddress(socket))
    })
  } else server.on('clientError', rejectMalformedRequest)
  try {
    await bind(server, address)
    options.onListening()
    await untilAbortOrError(server, signal)
  } finally {
    server.close()
    server.closeAllConnections()
    handshakes.closeAll()
  }
}

const bind = (server: Server | TlsServer, address: ListenAddress): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', reject)
    server.once('listening', resolve)
    if (!('path' in address)) {
      server.listen(address)
      return
    }
    removeStaleSocket(address.path)
    // `listen` binds synchronously, so the socket never exists with wider permissions.
    const previousUmask = process.umask(0o177)
    try {
      server.listen(address)
    } finally {
      process.umask(previousUmask)
    }
  })

/** Removes the socket that a previous agent left behind. */
const removeStaleSocket = (path: string): void => {
  if (lstatSync(path, { throwIfNoEntry: false })) unlinkSync(path)
}

const untilAbortOrError = (server: Server | TlsServer, signal: AbortSignal): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', reject)
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), { once: true })
  })

const CLIENT_ERRORS: Readonly<Record<string, Parameters<typeof createProblem>>> = {
  HPE_HEADER_OVERFLOW: [
    431,
    'Headers too large',
    'header-size',
    `the headers are larger than ${MAX_HEADER_BYTES} bytes`,
  ],
  ERR_HTTP_REQUEST_TIMEOUT: [408, 'Request timeout', 'time', 'the request did not arrive in time'],
}
const NOT_HTTP = [400, 'Bad request', 'request', 'this is not an HTTP request'] as const

/** Responds once to an unparsable request and closes the connection. */
const rejectMalformedRequest = (error: NodeJS.ErrnoException, socket: Socket): void => {
  // A response may already be in progress.
  if (!socket.writable || socket.bytesWritten > 0) {
    socket.destroy()
    return
  }
  const [status, title, code, detail] = CLIENT_ERRORS[error.code ?? ''] ?? NOT_HTTP
  const body = JSON.stringify(createProblem(status, title, code, detail))
  const head = `HTTP/1.1 ${status} ${title}\r\ncontent-type: ${PROBLEM_TYPE}\r\ncontent-length: ${body.length}\r\nconnection: close\r\n\r\n`
  socket.end(head + body, () => socket.destroy())
}
