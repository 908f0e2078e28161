// As much of gRPC as BuildKit needs, on HTTP/2 connections to the engine.
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import { type Duplex, Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type ProtobufFields, readFields } from './protobuf.ts'

export type GrpcCall = {
  messages: AsyncGenerator<Buffer>
  /** All values of a metadata key. */
  metadata(key: string): string[]
}

/** Handles one call and yields the response messages. It may throw GrpcError. */
export type GrpcMethod = (call: GrpcCall) => AsyncIterable<Buffer>

export const GRPC_STATUS = { ok: 0, unknown: 2, notFound: 5, unimplemented: 12 } as const

/** A call that ended with a status other than `ok`. */
export class GrpcError extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

const PREFIX_BYTES = 5
const MAX_MESSAGE_BYTES = 16 << 20
const CONTENT_TYPE = { 'content-type': 'application/grpc' }

/** Prefixes a message with a compression flag (0) and its length. */
export const frameMessage = (message: Buffer): Buffer => {
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

/** Leaves the stream open when the reader stops early, since its other direction is still in use. */
export async function* readMessages(stream: Readable): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0)
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    pending = Buffer.concat([pending, chunk])
    while (pending.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + pending.readUInt32BE(1)
      if (end > MAX_MESSAGE_BYTES) throw new RangeError('the gRPC message is too large')
      if (pending.length < end) break
      yield pending.subarray(PREFIX_BYTES, end)
      pending = pending.subarray(end)
    }
  }
}

/** The request of a call that has a single one. */
export const readRequest = async ({ messages }: GrpcCall): Promise<ProtobufFields> =>
  readFields((await messages.next()).value ?? Buffer.alloc(0))

const handleCall = async (
  stream: ServerHttp2Stream,
  method: GrpcMethod | undefined,
  rawHeaders: readonly string[],
): Promise<void> => {
  let trailers: Record<string, string | number> = { 'grpc-status': GRPC_STATUS.ok }
  const metadata = (key: string): string[] =>
    rawHeaders.filter((_, index) => index % 2 === 1 && rawHeaders[index - 1] === key)
  async function* respond(): AsyncGenerator<Buffer> {
    try {
      if (!method) throw new GrpcError(GRPC_STATUS.unimplemented, 'unknown method')
      for await (const message of method({ messages: readMessages(stream), metadata }))
        yield frameMessage(message)
    } catch (error) {
      trailers = {
        'grpc-status': error instanceof GrpcError ? error.status : GRPC_STATUS.unknown,
        'grpc-message': encodeURIComponent((error as Error).message),
      }
    }
  }
  stream.on('wantTrailers', () => stream.sendTrailers(trailers))
  stream.respond({ ':status': 200, ...CONTENT_TYPE }, { waitForTrailers: true })
  await pipeline(Readable.from(respond(), { objectMode: false }), stream)
  stream.resume()
}

/** Serves gRPC calls on an existing connection until it closes. */
export const serveGrpc = (socket: Duplex, methods: Readonly<Record<string, GrpcMethod>>): void => {
  const server = createServer()
  // The gRPC client and the owner of the connection both see these errors.
  const ignore = () => {}
  server.on('sessionError', ignore)
  server.on(
    'stream',
    (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _: number, raw: string[] = []) => {
      stream.on('error', ignore)
      handleCall(stream, methods[headers[':path'] ?? ''], raw).catch(() => stream.destroy())
    },
  )
  // A TLS connection that began with HTTP/1.1 has negotiated no protocol, which the server would reject.
  server.emit('connection', Object.assign(socket, { alpnProtocol: 'h2' }))
}

export const openCall = (
  client: ClientHttp2Session,
  path: string,
  metadata: Record<string, string> = {},
): ClientHttp2Stream =>
  client.request({ ':method': 'POST', ':path': path, te: 'trailers', ...CONTENT_TYPE, ...metadata })

/** Calls a method with one request, and yields its responses. Throws GrpcError if the server refuses. */
export async function* callGrpc(
  client: ClientHttp2Session,
  path: string,
  request: Buffer,
): AsyncGenerator<Buffer> {
  const stream = openCall(client, path)
  // A call that fails at once has its status in the headers.
  const result: IncomingHttpHeaders = {}
  for (const event of ['response', 'trailers'])
    stream.on(event, (headers) => Object.assign(result, headers))
  stream.end(frameMessage(request))
  yield* readMessages(stream)
  if (result['grpc-status'] === undefined) throw new Error('the engine closed the connection')
  const status = Number(result['grpc-status'])
  if (status === GRPC_STATUS.ok) return
  throw new GrpcError(status, unescapeMessage(String(result['grpc-message'] ?? '')))
}

const unescapeMessage = (text: string): string =>
  text.replace(/(?:%[0-9a-f]{2})+/gi, (run) =>
    Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
  )
