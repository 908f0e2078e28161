import type { ContainerInspect, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { RELAY_OF } from './relay/relay-container.ts'

/**
 * Caches the addresses of this engine's nodes, because Docker reports none for a dead container.
 * `hostAddress` is where others reach this host's published ports, if that is known for certain.
 */
export const createNodeAddressCache = (hostAddress: string | undefined) => {
  const addresses = new Map<string, string[]>()
  // Published port to node id. It must be cached too: a relay dies together with its node.
  const ports = new Map<number, string>()
  return {
    /** Resets the cache from the list of running containers. */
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
    /** Records a container that has started. */
    add: (id: string, container: ContainerInspect): void => {
      addresses.set(id, containerAddresses(container))
      for (const port of udpPorts(container))
        ports.set(port, container.Config.Labels?.[RELAY_OF] ?? id)
    },
    /**
     * Forgets a dead container. Returns its IP addresses, and its `address:port` pairs on the host.
     */
    remove: (id: string): string[] => {
      const ips = addresses.get(id) ?? []
      addresses.delete(id)
      const onHost = [...ports].flatMap(([port, nodeId]) => {
        if (nodeId !== id || hostAddress === undefined) return []
        ports.delete(port)
        return [`${hostAddress}:${port}`]
      })
      return [...ips, ...onHost]
    },
  }
}

/** The IP addresses of a container; none on the host's network. */
export const containerAddresses = ({
  NetworkSettings,
}: Pick<ContainerSummary, 'NetworkSettings'>): string[] =>
  Object.values(NetworkSettings.Networks).flatMap(({ IPAddress }) => IPAddress || [])

/** The published UDP ports, which are usually only those of gossip. */
const udpPorts = ({ NetworkSettings }: Pick<ContainerInspect, 'NetworkSettings'>): number[] =>
  Object.entries(NetworkSettings.Ports ?? {}).flatMap(([name, bindings]) =>
    name.endsWith('/udp') ? (bindings ?? []).map(({ HostPort }) => Number(HostPort)) : [],
  )

/**
 * Maps the advertised address of a node on this engine to its address on a network shared with this
 * node, where no port is remapped. `self` is this node's container id, and `hostAddress` is where
 * others reach this host's published ports.
 */
export const createLocalAddressLookup = (
  running: readonly ContainerSummary[],
  self: string,
  hostAddress: string | undefined,
) => {
  const byId = new Map(running.map((container) => [container.Id, container]))
  const localNetworks = byId.get(self)?.NetworkSettings.Networks ?? {}
  const ids = new Map<string, string>()
  for (const container of running) {
    const id = container.Labels[RELAY_OF] ?? container.Id
    if (id === container.Id)
      for (const address of containerAddresses(container)) ids.set(address, id)
    for (const { Type, PublicPort } of container.Ports) {
      if (Type === 'udp' && PublicPort !== undefined && hostAddress !== undefined) {
        ids.set(`${hostAddress}:${PublicPort}`, id)
      }
    }
  }
  return ({ addr, port }: { addr: string; port: number }): string | undefined => {
    const container = byId.get(ids.get(`${addr}:${port}`) ?? ids.get(addr) ?? '')
    const networks = container?.NetworkSettings.Networks ?? {}
    const shared = Object.keys(localNetworks).find(
      (name) => localNetworks[name]?.IPAddress && networks[name]?.IPAddress,
    )
    return shared === undefined ? undefined : networks[shared]?.IPAddress
  }
}
