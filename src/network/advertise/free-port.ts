import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { NetworkError } from '../errors.ts'

/** So many ports are tried. */
const MOST = 1_000

export type FreePortOptions = {
  /** Also over UDP. */
  udp?: boolean
  host?: string
  /** Given away already. */
  not?: readonly number[]
}

/** A port that nobody else on this network gets until it is released. */
export type HeldPort = { port: number; release(): void }

/**
 * Takes the first port from `first` on at which nobody listens: two that look at one moment do not
 * find the same. Throws ReachError `no-port`.
 */
export const holdPort = async (
  first: number,
  { udp = false, host = '0.0.0.0', not = [] }: FreePortOptions = {},
): Promise<HeldPort> => {
  for (let port = first; port < Math.min(first + MOST, 65_536); port++) {
    const held = not.includes(port) ? undefined : await hold(port, host)
    if (!held) continue
    if (!udp || (await canBind(port, host))) return held
    held.release()
  }
  throw new NetworkError('no-port', `find a free port: there is none from ${first} on`)
}

const hold = (port: number, host: string): Promise<HeldPort | undefined> =>
  new Promise((resolve) => {
    // Whoever calls too early should hear that nobody is here.
    const server = createServer((socket) => socket.destroy()).unref()
    server.once('error', () => resolve(undefined))
    server.listen({ port, host, exclusive: true }, () =>
      resolve({ port, release: () => void server.close() }),
    )
  })

const canBind = (port: number, host: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = createSocket('udp4')
    socket.once('error', () => {
      socket.close()
      resolve(false)
    })
    socket.bind({ port, address: host, exclusive: true }, () => socket.close(() => resolve(true)))
  })
