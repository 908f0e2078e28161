import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { NetworkError } from '../errors.ts'

/** The ports on which Serf, its RPC and the peer channel listen inside the node. */
type ListenPorts = {
  gossip: number
  rpc_port: number
  peer: number
  /** Call it right before listening. Until then no other node can take these ports. */
  release(): void
}

type PortSetting = 'serf_port' | 'rpc_port' | 'peer_port'

/** The configured ports, and which of them the user set explicitly. */
export type ListenPortSettings = Readonly<Record<PortSetting, number>> & {
  given_ports: readonly PortSetting[]
}

const MAX_ATTEMPTS = 1_000

export type FreePortOptions = {
  /** The port must be free for UDP, too. */
  udp?: boolean
  host?: string
  /** Ports that are already assigned. */
  exclude?: readonly number[]
}

/** A port that is reserved by listening on it, until it is released. */
type HeldPort = { port: number; release(): void }

/**
 * Returns the configured ports. On the host's network other nodes may hold them, so each port that
 * the user did not set is replaced by the next free one.
 */
export const reserveListenPorts = async (
  settings: ListenPortSettings,
  isOnHost: boolean,
): Promise<ListenPorts> => {
  const { given_ports } = settings
  const exclude: number[] = given_ports.map((name) => settings[name])
  const held: HeldPort[] = []
  const pick = async (name: PortSetting, options: FreePortOptions = {}): Promise<number> => {
    if (!isOnHost || given_ports.includes(name)) return settings[name]
    const reservation = await holdPort(settings[name], { ...options, exclude })
    held.push(reservation)
    exclude.push(reservation.port)
    return reservation.port
  }
  const gossip = await pick('serf_port', { udp: true })
  const peer = await pick('peer_port')
  const rpc_port = await pick('rpc_port', { host: '127.0.0.1' })
  return {
    gossip,
    peer,
    rpc_port,
    release: () => {
      for (const reservation of held.splice(0)) reservation.release()
    },
  }
}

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
