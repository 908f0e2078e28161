import { randomBytes } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { createPeerClient } from '../../../src/cluster/rpc/peer-client.ts'
import { formatIdentity, serverTls } from '../../../src/cluster/rpc/tls.ts'

const CLUSTER = '0123456789abcdef'
const KEY = randomBytes(32)

export const credentials = (member: string, { key = KEY, cluster = CLUSTER } = {}) => ({
  key,
  identity: formatIdentity(cluster, member),
})

/** A peer client that is closed at the end of its test. */
export const createTestClient = (clientCredentials = credentials('caller.000001')) => {
  const client = createPeerClient(clientCredentials)
  return { ...client, [Symbol.dispose]: () => client.close() }
}

type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void

/** A bare HTTPS server with the TLS settings of the peer channel, which answers as member `id`. */
export const startPeerServer = async (
  handle: RequestHandler = (_request, response) => response.end('{}'),
  { id = 'db-1.00000a', key = KEY } = {},
) => {
  let connections = 0
  const sockets = new Set<Socket>()
  const server = createServer(
    serverTls(() => credentials(id, { key })),
    (request, response) => {
      response.setHeader('x-serfnode-member', id)
      handle(request, response)
    },
  )
  server.on('connection', (socket: Socket) => {
    connections++
    sockets.add(socket)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const closeConnections = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  return {
    address: { host: '127.0.0.1', port, id },
    connections: () => connections,
    /** Closes all connections, as an agent restart does. */
    closeConnections,
    [Symbol.dispose]: () => {
      server.close()
      closeConnections()
    },
  }
}
