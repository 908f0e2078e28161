import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { joinStreams } from '../../lib/net.ts'
import type { NodeApi } from './node-api.ts'
import { type GrantedRight, isPeerRight } from './rights.ts'

/** `CONNECT children:<member name>` asks for commands in the children of that node. */
export const CHILDREN_TUNNEL_PREFIX = 'children:'

/**
 * Handles that, and `CONNECT <host id>`, a tunnel to that host's Docker engine. Both are open to the
 * control socket and to nodes with the cluster secret, which can run any container on a host anyway.
 * Others are disconnected.
 */
export const createTunnel =
  (api: Pick<NodeApi, 'openEngine'>, right: GrantedRight) =>
  async ({ url = '' }: IncomingMessage, socket: Duplex): Promise<void> => {
    socket.on('error', () => socket.destroy())
    const isAllowed = right === 'run' || isPeerRight(right)
    // The error is dropped because the client knows which host it could not reach.
    const engine = isAllowed && (await api.openEngine(url, right === 'run').catch(() => undefined))
    if (!engine) return void socket.destroy()
    // A command's output continues after its input has ended.
    socket.allowHalfOpen = true
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    joinStreams(socket, engine)
  }
