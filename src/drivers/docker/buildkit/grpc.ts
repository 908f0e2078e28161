import { createServer, type ServerHttp2Stream } from 'node:http2'
import { type Duplex, Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'

/** Answers one call: the messages that it is answered with, of the message that came. */
export type GrpcMethod = (request: () => Promise<Buffer>) => AsyncIterable<Buffer>

const HEAD_BYTES = 5
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' }
const UNIMPLEMENTED = '12'

/** A message is sent after a flag (not compressed) and its length. */
async function* framed(messages: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const message of messages) {
    const head = Buffer.alloc(HEAD_BYTES)
    head.writeUInt32BE(message.length, 1)
    yield Buffer.concat([head, message])
  }
}

const answer = async (stream: ServerHttp2Stream, method: GrpcMethod | undefined): Promise<void> => {
  if (!method) {
    stream.respond({ ...HEADERS, 'grpc-status': UNIMPLEMENTED }, { endStream: true })
    return
  }
  const request = async (): Promise<Buffer> =>
    Buffer.concat(await stream.toArray()).subarray(HEAD_BYTES)
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
  stream.respond(HEADERS, { waitForTrailers: true })
  await pipeline(Readable.from(framed(method(request))), stream)
}

/** Serves the calls of gRPC that come by a connection, until that is closed. */
export const serveGrpc = (socket: Duplex, methods: Readonly<Record<string, GrpcMethod>>): void => {
  const server = createServer()
  // Whoever called notices it, and so does the connection's owner.
  const ignore = () => {}
  server.on('sessionError', ignore)
  server.on('stream', (stream, { ':path': path = '' }) => {
    stream.on('error', ignore)
    answer(stream, methods[path]).catch(() => stream.destroy())
  })
  // A connection by TLS has agreed on no protocol, since it began with HTTP/1.1; the server would refuse it.
  server.emit('connection', Object.assign(socket, { alpnProtocol: 'h2' }))
}
