import { createServer, type Socket } from 'node:net'
import { Decoder, encode } from '@msgpack/msgpack'

type FakeServer = {
  port: number
  sockets: Set<Socket>
  [Symbol.asyncDispose]: () => Promise<void>
}

/** A TCP server on a free port that passes each connection to `serve`. */
export const startFakeServer = async (serve: (socket: Socket) => unknown): Promise<FakeServer> => {
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.on('close', () => sockets.delete(socket))
    serve(socket)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    port: (server.address() as { port: number }).port,
    sockets,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}

export type ReceivedRequest = { command: string; seq: number; body?: unknown }

/** Commands that have no request body. */
const BODILESS_COMMANDS = new Set(['members', 'leave', 'stats', 'list-keys'])

/**
 * A server that handshakes like Serf and accepts any auth key. All other commands go to `respond`,
 * which may write anything.
 */
export const startFakeSerf = (
  respond: (request: ReceivedRequest, socket: Socket) => unknown,
): Promise<FakeServer> =>
  startFakeServer(async (socket) => {
    let header: { Command: string; Seq: number } | undefined
    try {
      for await (const value of new Decoder().decodeStream(socket)) {
        const body = header && value
        header ??= value as { Command: string; Seq: number }
        if (body === undefined && !BODILESS_COMMANDS.has(header.Command)) continue
        const { Command: command, Seq: seq } = header
        header = undefined
        if (command === 'handshake' || command === 'auth') socket.write(reply(seq))
        else respond({ command, seq, body }, socket)
      }
    } catch {
      // The client disconnected.
    }
  })

/** Encodes a response: the header and the optional body. */
export const reply = (seq: number, { error = '', body }: { error?: string; body?: unknown } = {}) =>
  Buffer.concat([
    encode({ Error: error, Seq: seq }),
    body === undefined ? new Uint8Array(0) : encode(body),
  ])
