import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectDocker, type Docker, DockerError } from '../../../src/drivers/docker/client.ts'
import { deferred } from '../../../src/lib/async.ts'

type FakeEngine = {
  docker: Docker
  socketPath: string
  /** The request lines so far: `GET /v1.41/info`. */
  seen: string[]
  /** Stops listening, but leaves the socket file. */
  close(): Promise<void>
}

/**
 * Runs `use` against a fake engine. It answers pings with `apiVersion`, or never if that is undefined.
 * For every other request, `respond` writes raw bytes to the socket; `head` includes the headers.
 */
export const withFakeEngine = async (
  respond: (socket: Socket, request: string, head: string) => void,
  use: (engine: FakeEngine) => Promise<void>,
  {
    apiVersion = () => '1.41',
    timeoutMs = 60_000,
  }: { apiVersion?: () => string | undefined; timeoutMs?: number } = {},
): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-'))
  const socketPath = join(folder, 'docker.sock')
  const seen: string[] = []
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    let head = ''
    socket.on('error', () => socket.destroy())
    socket.on('close', () => sockets.delete(socket))
    const onData = (chunk: Buffer) => {
      head += chunk.toString('latin1')
      if (!head.includes('\r\n\r\n')) return
      socket.off('data', onData)
      socket.resume()
      const request = head.split(' HTTP/')[0] ?? ''
      seen.push(request)
      if (request === 'GET /_ping') {
        const version = apiVersion()
        if (version === undefined) return
        socket.end(`HTTP/1.1 200 OK\r\nApi-Version: ${version}\r\nContent-Length: 2\r\n\r\nOK`)
      } else respond(socket, request, head)
    }
    socket.on('data', onData)
  })
  const listening = deferred()
  server.listen(socketPath, () => listening.resolve())
  await listening.promise
  const close = async () => {
    const closed = deferred()
    server.close(() => closed.resolve())
    for (const socket of sockets) socket.destroy()
    await closed.promise
  }
  try {
    await use({ docker: connectDocker({ socketPath, timeoutMs }), socketPath, seen, close })
  } finally {
    if (server.listening) await close()
    await rm(folder, { recursive: true })
  }
}

/** A complete response. */
export const http = (status: number, body: string, headers: string[] = []): string => {
  const length = `Content-Length: ${Buffer.byteLength(body)}`
  return [`HTTP/1.1 ${status} Status`, length, ...headers, '', body].join('\r\n')
}

/** The start of a chunked response, which continues until `0\r\n\r\n` or the connection closes. */
export const chunked = (...parts: string[]): string =>
  ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n', ...parts.map(chunk)].join('')

export const chunk = (text: string): string =>
  `${Buffer.byteLength(text).toString(16)}\r\n${text}\r\n`

/** The error that `promise` must reject with. */
export const catchDockerError = async (promise: Promise<unknown>): Promise<DockerError> => {
  const error = await promise.then(
    () => assert.fail('expected a rejection'),
    (reason: unknown) => reason,
  )
  assert.ok(error instanceof DockerError, `not a DockerError: ${error}`)
  return error
}

export const errorKind = ({ code, retryable }: DockerError) => ({ code, retryable })

export const collect = async <T>(source: AsyncIterable<T>): Promise<T[]> => {
  const values: T[] = []
  for await (const value of source) values.push(value)
  return values
}

export async function* toChunks(...buffers: Buffer[]) {
  yield* buffers
}

/** Every way to split `bytes` in two, plus the split into single bytes. */
export const allSplits = (bytes: Buffer): Buffer[][] => [
  ...Array.from({ length: bytes.length + 1 }, (_, index) => [
    bytes.subarray(0, index),
    bytes.subarray(index),
  ]),
  Array.from(bytes, (byte) => Buffer.of(byte)),
]

export const malformed = { code: 'malformed', retryable: true }
