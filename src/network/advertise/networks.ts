import { BlockList, isIPv4 } from 'node:net'
import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

/** A Docker network that the node's container is attached to. */
export type AttachedNetwork = {
  name: string
  /** `bridge`, `host`, `overlay`, `macvlan`, `ipvlan`, ... */
  driver: string
  /** The network has no route out of the engine. */
  internal: boolean
  /** The container's IPv4 address on it; empty on the host's network. */
  ip: string
  prefix: number
}

type NetworkInspector = { inspectNetwork(id: string): Promise<DockerNetwork> }

/**
 * The networks of a container, without any that is being removed. Swarm's ingress network comes
 * last, because only nodes that publish ports are on it.
 */
export const inspectAttachedNetworks = async (
  docker: NetworkInspector,
  { NetworkSettings }: Pick<ContainerInspect, 'NetworkSettings'>,
): Promise<AttachedNetwork[]> => {
  const inspected = await Promise.all(
    Object.entries(NetworkSettings.Networks).map(async ([name, endpoint]) => {
      const network = await docker.inspectNetwork(endpoint.NetworkID || name).catch((error) => {
        // Mistaking a busy engine for one without networks would make the node unreachable.
        if (isDockerError(error) && error.retryable && error.code !== 'server') throw error
        return undefined
      })
      return (
        network && {
          attached: toAttachedNetwork(name, endpoint, network),
          isIngress: network.Ingress,
        }
      )
    }),
  )
  return inspected
    .filter((entry) => entry !== undefined)
    .sort((a, b) => Number(a.isIngress ?? false) - Number(b.isIngress ?? false))
    .map(({ attached }) => attached)
}

const toAttachedNetwork = (
  name: string,
  { IPAddress = '', IPPrefixLen = 0 }: { IPAddress?: string; IPPrefixLen?: number },
  { Driver, Internal }: DockerNetwork,
): AttachedNetwork => ({
  name,
  driver: Driver,
  internal: Internal,
  ip: IPAddress,
  prefix: IPPrefixLen,
})

/** Returns a predicate for IPv4 addresses that are in none of these networks. */
export const isOutside = (networks: readonly Pick<AttachedNetwork, 'ip' | 'prefix'>[]) => {
  const inside = new BlockList()
  for (const { ip, prefix } of networks) if (isIPv4(ip)) inside.addSubnet(ip, prefix)
  return (address: string): boolean => isIPv4(address) && !inside.check(address)
}

/** The addresses that are in none of the engine's bridge networks. */
export const addressesOutsideBridges = (
  networks: readonly Pick<DockerNetwork, 'Driver' | 'IPAM'>[],
  addresses: readonly string[],
): string[] => {
  const bridges = networks.filter(({ Driver }) => Driver === 'bridge')
  const subnets = bridges
    .flatMap(({ IPAM }) => IPAM.Config)
    .map(({ Subnet = '' }) => {
      const [ip = '', prefix] = Subnet.split('/')
      return { ip, prefix: Number(prefix) }
    })
  return addresses.filter(isOutside(subnets))
}
