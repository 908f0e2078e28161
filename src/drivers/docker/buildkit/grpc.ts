import { createServer, type ServerHttp2Stream } from 'node:http2'
import { type Duplex, Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'

/** Handles one call: reads the request message if it needs it, and yields the response messages. */
export type GrpcMethod = (request: () => Promise<Buffer>) => AsyncIterable<Buffer>

const PREFIX_BYTES = 5
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' }
const UNIMPLEMENTED = '12'

/** Prefixes each message with a compression flag (0) and its length. */
async function* frameMessages(messages: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const message of messages) {
    const prefix = Buffer.alloc(PREFIX_BYTES)
    prefix.writeUInt32BE(message.length, 1)
    yield Buffer.concat([prefix, message])
  }
}

const handleCall = async (
  stream: ServerHttp2Stream,
  method: GrpcMethod | undefined,
): Promise<void> => {
  if (!method) {
    stream.respond({ ...HEADERS, 'grpc-status': UNIMPLEMENTED }, { endStream: true })
    return
  }
  const request = async (): Promise<Buffer> =>
    Buffer.concat(await stream.toArray()).subarray(PREFIX_BYTES)
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
  stream.respond(HEADERS, { waitForTrailers: true })
  await pipeline(Readable.from(frameMessages(method(request))), stream)
}

/** Serves gRPC calls on an existing connection until it closes. */
export const serveGrpc = (socket: Duplex, methods: Readonly<Record<string, GrpcMethod>>): void => {
  const server = createServer()
  // The gRPC client and the owner of the connection both see these errors.
  const ignore = () => {}
  server.on('sessionError', ignore)
  server.on('stream', (stream, { ':path': path = '' }) => {
    stream.on('error', ignore)
    handleCall(stream, methods[path]).catch(() => stream.destroy())
  })
  // A TLS connection that began with HTTP/1.1 has negotiated no protocol, which the server would reject.
  server.emit('connection', Object.assign(socket, { alpnProtocol: 'h2' }))
}
