import { type FreePortOptions, type HeldPort, holdPort } from './free-port.ts'

/** Where serf, its RPC and the peer channel listen in the node. */
export type ListenPorts = {
  gossip: number
  rpc_port: number
  peer: number
  /** To be called right before somebody listens there: until then no other node gets these ports. */
  release(): void
}

type Name = 'serf_port' | 'rpc_port' | 'peer_port'

/** The ports of the settings, and which of them the user chose. */
export type ListenPortSettings = Readonly<Record<Name, number>> & { given_ports: readonly Name[] }

/**
 * The ports of the settings. On the host's network other nodes may have taken them: a port that the
 * user did not choose is then replaced by the next free one.
 */
export const reserveListenPorts = async (
  settings: ListenPortSettings,
  isOnHost: boolean,
): Promise<ListenPorts> => {
  const { given_ports } = settings
  const not: number[] = given_ports.map((name) => settings[name])
  const held: HeldPort[] = []
  const pick = async (name: Name, options: FreePortOptions = {}): Promise<number> => {
    if (!isOnHost || given_ports.includes(name)) return settings[name]
    const one = await holdPort(settings[name], { ...options, not })
    held.push(one)
    not.push(one.port)
    return one.port
  }
  const gossip = await pick('serf_port', { udp: true })
  const peer = await pick('peer_port')
  const rpc_port = await pick('rpc_port', { host: '127.0.0.1' })
  return {
    gossip,
    peer,
    rpc_port,
    release: () => {
      for (const one of held.splice(0)) one.release()
    },
  }
}
