import type { Socket } from 'node:net'

const UNKNOWN = 'unknown'

/**
 * Connections that have not proved themselves yet, `most` at a time: one more and the oldest is cut,
 * so that whoever begins many and ends none keeps nobody else out.
 */
export const createHandshakeTracker = (most: number) => {
  const under = new Map<string, Socket>()
  const proved = new WeakSet<Socket>()
  const addresses = new WeakMap<Socket, string>()
  // The encrypted connection is another object than the plain one that carries it.
  const keyOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`
  return {
    began: (socket: Socket): void => {
      const key = keyOf(socket)
      addresses.set(socket, socket.remoteAddress ?? UNKNOWN)
      under.set(key, socket)
      socket.once('close', () => {
        if (under.get(key) === socket) under.delete(key)
      })
      const [oldest] = under.values()
      if (under.size > most) oldest?.destroy()
    },
    ended: (socket: Socket): void => {
      under.delete(keyOf(socket))
      proved.add(socket)
    },
    /** Of the encrypted connection; also when it is gone. */
    addressOf: (socket: Socket & { _parent?: Socket }): string =>
      // Node's own name for the plain one, which alone was there while the address was known.
      socket.remoteAddress ?? (socket._parent && addresses.get(socket._parent)) ?? UNKNOWN,
    hasProved: (socket: Socket): boolean => proved.has(socket),
    cutAll: (): void => {
      for (const socket of under.values()) socket.destroy()
    },
  }
}
