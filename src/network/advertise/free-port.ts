import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { NetworkError } from '../errors.ts'

const MAX_ATTEMPTS = 1_000

export type FreePortOptions = {
  /** The port must be free for UDP, too. */
  udp?: boolean
  host?: string
  /** Ports that are already assigned. */
  exclude?: readonly number[]
}

/** A port that is reserved by listening on it, until it is released. */
export type HeldPort = { port: number; release(): void }

/**
 * Reserves the first free port from `first` on, so that concurrent callers get different ports.
 * Throws NetworkError `no-port`.
 */
export const holdPort = async (
  first: number,
  { udp = false, host = '0.0.0.0', exclude = [] }: FreePortOptions = {},
): Promise<HeldPort> => {
  for (let port = first; port < Math.min(first + MAX_ATTEMPTS, 65_536); port++) {
    const held = exclude.includes(port) ? undefined : await tryListen(port, host)
    if (!held) continue
    if (!udp || (await canBindUdp(port, host))) return held
    held.release()
  }
  throw new NetworkError('no-port', `find a free port: there is none from ${first} on`)
}

const tryListen = (port: number, host: string): Promise<HeldPort | undefined> =>
  new Promise((resolve) => {
    // A client that connects too early must not take this for the real server.
    const server = createServer((socket) => socket.destroy()).unref()
    server.once('error', () => resolve(undefined))
    server.listen({ port, host, exclusive: true }, () =>
      resolve({ port, release: () => void server.close() }),
    )
  })

const canBindUdp = (port: number, host: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createSocket('udp4')
    socket.once('error', () => {
      socket.close()
      resolve(false)
    })
    socket.bind({ port, address: host, exclusive: true }, () => socket.close(() => resolve(true)))
  })
