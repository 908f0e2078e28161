import type { Socket } from 'node:net'

/** Returns a `connection` listener that drops connections over the total or the per-address limit. */
export const createConnectionLimit = (limits: { connections: number; perSource: number }) => {
  const countBySource = new Map<string, number>()
  let total = 0
  return (socket: Socket): void => {
    const source = socket.remoteAddress ?? 'socket'
    const count = countBySource.get(source) ?? 0
    if (total >= limits.connections || count >= limits.perSource) {
      socket.destroy()
      return
    }
    total++
    countBySource.set(source, count + 1)
    socket.once('close', () => {
      total--
      const remaining = (countBySource.get(source) ?? 1) - 1
      if (remaining === 0) countBySource.delete(source)
      else countBySource.set(source, remaining)
    })
  }
}
