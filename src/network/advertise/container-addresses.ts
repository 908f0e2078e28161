import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { RELAY_OF } from './relay/relay-container.ts'

/**
 * Remembers where the nodes of this engine are reached: a container that has died shows no address any
 * more. `hostAddress` is where others reach what this host publishes; undefined when that is not certain.
 */
export const createNodeAddressCache = (hostAddress: string | undefined) => {
  const addresses = new Map<string, string[]>()
  // Published ports, by the node that they lead to: a relay dies at the same moment as its node.
  const ports = new Map<number, string>()
  return {
    /** Starts anew from all containers that run. */
    list: (running: readonly ContainerSummary[]): void => {
      addresses.clear()
      ports.clear()
      for (const { Id, Labels, Ports, ...node } of running) {
        addresses.set(Id, containerAddresses(node))
        for (const { Type, PublicPort } of Ports) {
          if (Type === 'udp' && PublicPort !== undefined) {
            ports.set(PublicPort, Labels[RELAY_OF] ?? Id)
          }
        }
      }
    },
    /** A container has started. */
    add: (id: string, found: ContainerInspect): void => {
      addresses.set(id, containerAddresses(found))
      for (const port of udpPorts(found)) ports.set(port, found.Config.Labels?.[RELAY_OF] ?? id)
    },
    /**
     * A container has died: gives where it was reached, as the addresses of the container and
     * `address:port` of the host.
     */
    remove: (id: string): string[] => {
      const own = addresses.get(id) ?? []
      addresses.delete(id)
      const onHost = [...ports].flatMap(([port, of]) => {
        if (of !== id || hostAddress === undefined) return []
        ports.delete(port)
        return [`${hostAddress}:${port}`]
      })
      return [...own, ...onHost]
    },
  }
}

/** The addresses of a container; it has none on the host's network. */
export const containerAddresses = ({
  NetworkSettings,
}: Pick<ContainerSummary, 'NetworkSettings'>): string[] =>
  Object.values(NetworkSettings.Networks).flatMap(({ IPAddress }) => IPAddress || [])

/** What is published over UDP, which is usually gossip alone. */
const udpPorts = ({ NetworkSettings }: Pick<ContainerInspect, 'NetworkSettings'>): number[] =>
  Object.entries(NetworkSettings.Ports ?? {}).flatMap(([name, bound]) =>
    name.endsWith('/udp') ? (bound ?? []).map(({ HostPort }) => Number(HostPort)) : [],
  )

/**
 * Finds nodes of this engine by the address that they advertise, and gives their address on a network that
 * this node is on, too: there each port is itself. `self` is the container of this node, `hostAddress` where
 * others reach what this host publishes.
 */
export const createLocalAddressLookup = (
  running: readonly ContainerSummary[],
  self: string,
  hostAddress: string | undefined,
) => {
  const byId = new Map(running.map((one) => [one.Id, one]))
  const own = byId.get(self)?.NetworkSettings.Networks ?? {}
  const ids = new Map<string, string>()
  for (const one of running) {
    const id = one.Labels[RELAY_OF] ?? one.Id
    if (id === one.Id) for (const address of containerAddresses(one)) ids.set(address, id)
    for (const { Type, PublicPort } of one.Ports) {
      if (Type === 'udp' && PublicPort !== undefined && hostAddress !== undefined) {
        ids.set(`${hostAddress}:${PublicPort}`, id)
      }
    }
  }
  return ({ addr, port }: { addr: string; port: number }): string | undefined => {
    const found = byId.get(ids.get(`${addr}:${port}`) ?? ids.get(addr) ?? '')
    const networks = found?.NetworkSettings.Networks ?? {}
    const shared = Object.keys(own).find(
      (name) => own[name]?.IPAddress && networks[name]?.IPAddress,
    )
    return shared === undefined ? undefined : networks[shared]?.IPAddress
  }
}
