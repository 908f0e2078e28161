import { BlockList, isIPv4 } from 'node:net'
import type { DockerNetwork } from '../../drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

/** A network that the node's container is on. */
export type AttachedNetwork = {
  name: string
  /** `bridge`, `host`, `overlay`, `macvlan`, `ipvlan`, ... */
  driver: string
  /** No way out of the engine. */
  internal: boolean
  /** The container's IPv4 address there; empty on the host's own network. */
  ip: string
  prefix: number
}

type Asked = { inspectNetwork(id: string): Promise<DockerNetwork> }

/**
 * The networks of a container, as the engine tells of them; one that is just removed is left out. That
 * of Docker Swarm's published ports comes last: of other nodes only those that publish are on it.
 */
export const inspectAttachedNetworks = async (
  docker: Asked,
  { NetworkSettings }: Pick<ContainerInspect, 'NetworkSettings'>,
): Promise<AttachedNetwork[]> => {
  const found = await Promise.all(
    Object.entries(NetworkSettings.Networks).map(async ([name, endpoint]) => {
      const network = await docker.inspectNetwork(endpoint.NetworkID || name).catch((error) => {
        // A node that took a busy engine for one without networks would be reached from nowhere.
        if (isDockerError(error) && error.retryable && error.code !== 'server') throw error
        return undefined
      })
      return network && { own: ownNetwork(name, endpoint, network), isLast: network.Ingress }
    }),
  )
  return found
    .filter((one) => one !== undefined)
    .sort((a, b) => Number(a.isLast ?? false) - Number(b.isLast ?? false))
    .map(({ own }) => own)
}

const ownNetwork = (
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

/** Tells IPv4 addresses that are in none of these networks. */
export const isOutside = (networks: readonly Pick<AttachedNetwork, 'ip' | 'prefix'>[]) => {
  const inside = new BlockList()
  for (const { ip, prefix } of networks) if (isIPv4(ip)) inside.addSubnet(ip, prefix)
  return (address: string): boolean => isIPv4(address) && !inside.check(address)
}

/** Those of the addresses that are on none of the bridges of an engine with these networks. */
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
