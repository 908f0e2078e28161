import type { Socket } from 'node:net'

const UNKNOWN = 'unknown'

/**
 * Tracks connections that have not completed their TLS handshake. Beyond `maxPending` the oldest is
 * closed, so that a client that opens many and completes none cannot lock others out.
 */
export const createHandshakeTracker = (maxPending: number) => {
  const pending = new Map<string, Socket>()
  const authenticated = new WeakSet<Socket>()
  const addresses = new WeakMap<Socket, string>()
  // The TLS socket is a different object than the TCP socket that carries it.
  const connectionKey = ({ remoteAddress, remotePort }: Socket): string =>
    `${remoteAddress} ${remotePort}`
  return {
    onConnection: (socket: Socket): void => {
      const key = connectionKey(socket)
      addresses.set(socket, socket.remoteAddress ?? UNKNOWN)
      pending.set(key, socket)
      socket.once('close', () => {
        if (pending.get(key) === socket) pending.delete(key)
      })
      const [oldest] = pending.values()
      if (pending.size > maxPending) oldest?.destroy()
    },
    onSecureConnection: (socket: Socket): void => {
      pending.delete(connectionKey(socket))
      authenticated.add(socket)
    },
    /** The remote address of a TLS socket, even after it has closed. */
    remoteAddress: (socket: Socket & { _parent?: Socket }): string =>
      // `_parent` is Node's name for the TCP socket, whose address was saved while it was open.
      socket.remoteAddress ?? (socket._parent && addresses.get(socket._parent)) ?? UNKNOWN,
    isAuthenticated: (socket: Socket): boolean => authenticated.has(socket),
    closeAll: (): void => {
      for (const socket of pending.values()) socket.destroy()
    },
  }
}
