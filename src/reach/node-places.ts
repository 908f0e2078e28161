import type { ContainerInspect, ContainerSummary } from '../docker/container-types.ts'
import { RELAY_OF } from './relay-body.ts'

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
