import { createServer, type Server, type Socket } from 'node:net'
import { Decoder, encode } from '@msgpack/msgpack'

/** One RPC connection. */
export type RpcClient = {
  authorized: boolean
  /** The Seq numbers of its event and log subscriptions. */
  streams: number[]
  monitors: number[]
  respond: (seq: number, body?: Uint8Array, error?: string) => void
}

export type FakeRpcRequest = { command: string; seq: number; body: Record<string, unknown> }

/** Commands that have no body. */
const BODILESS = new Set(['members', 'leave', 'stats', 'list-keys'])

/** Implements the framing of Serf's RPC, and passes each request to `handle`. */
export const serveRpc = (
  { host, port }: { host: string; port: number },
  handle: (request: FakeRpcRequest, client: RpcClient) => void,
): { server: Server; clients: Set<RpcClient> } => {
  const clients = new Set<RpcClient>()
  const server = createServer({ noDelay: true }, (socket) => {
    const client: RpcClient = {
      authorized: false,
      streams: [],
      monitors: [],
      respond: (seq, body, error = '') => {
        const header = encode({ Seq: seq, Error: error })
        socket.write(body ? Buffer.concat([header, body]) : header)
      },
    }
    clients.add(client)
    socket.on('error', () => socket.destroy())
    socket.on('close', () => clients.delete(client))
    readRequests(socket, (request) => handle(request, client)).catch(() => socket.destroy())
  })
  server.listen(port, host)
  return { server, clients }
}

const readRequests = async (
  socket: Socket,
  onRequest: (request: FakeRpcRequest) => void,
): Promise<void> => {
  let header: { Command: string; Seq: number } | undefined
  for await (const value of new Decoder().decodeStream(socket)) {
    const isBody = header !== undefined
    header ??= value as { Command: string; Seq: number }
    if (!isBody && !BODILESS.has(header.Command)) continue
    const { Command: command, Seq: seq } = header
    header = undefined
    onRequest({ command, seq, body: (isBody ? value : {}) as Record<string, unknown> })
  }
}
