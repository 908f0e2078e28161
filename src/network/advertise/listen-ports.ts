import { type FreePortOptions, type HeldPort, holdPort } from './free-port.ts'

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
