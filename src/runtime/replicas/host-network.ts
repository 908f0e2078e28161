import { randomBytes } from 'node:crypto'
import type { Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../labels.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { REPLICA_NETWORK } from './replica-container.ts'
import { type HostSubnet, splitSubnet } from './service-addresses.ts'

class HostNetworkError extends SerfnodeError<'taken' | 'small'> {}

type NetworkDocker = Pick<
  Docker,
  'listNetworks' | 'inspectNetwork' | 'createNetwork' | 'removeNetwork'
>

/** Returns the subnet of this host's replica network, and creates the network if it is missing. */
export const ensureHostNetwork = async (docker: NetworkDocker): Promise<HostSubnet> => {
  const network = (await findNetwork(docker)) ?? (await createNetwork(docker))
  const [{ Subnet = '', IPRange } = {}] = network.IPAM.Config
  const net = splitSubnet(Subnet)
  // Podman does not report the range.
  if (net && (IPRange || net.lower) === net.lower && network.Labels[LABEL.helper] !== undefined)
    return net
  const hint = 'remove or rename it: docker network rm serfnode'
  throw new HostNetworkError(
    'taken',
    `the Docker network ${REPLICA_NETWORK} was not created by Serfnode; ${hint}`,
  )
}

/** Connects the host's node to the replica network at its fixed address. */
export const joinHostNetwork = async (
  docker: Pick<Docker, 'connectNetwork'>,
  nodeId: string,
  { node }: HostSubnet,
): Promise<void> => {
  const connect = (macAddress?: string) =>
    docker.connectNetwork(REPLICA_NETWORK, nodeId, { address: node, macAddress })
  try {
    // An engine that is too old for the option derives the same MAC address by itself.
    await connect(toMacAddress(node)).catch((error) =>
      isDockerError(error, 'bad-request') ? connect() : Promise.reject(error),
    )
  } catch (error) {
    // A restarted container is already connected. Docker and Podman word that differently.
    if (!/already exists in network|is already connected/.test(String(error))) throw error
  }
}

/**
 * The node answers for many addresses. With the random MAC address of Docker 28, their clients
 * would send to its predecessor for half a minute.
 */
const toMacAddress = (ipv4: string): string =>
  `02:42:${Buffer.from(ipv4.split('.').map(Number))
    .toString('hex')
    .replace(/..(?!$)/g, '$&:')}`

/**
 * An engine before API 1.44 lets concurrent requests create two networks of one name, and then
 * connects no container to either. The one in use stays.
 */
const findNetwork = async (docker: NetworkDocker): Promise<DockerNetwork | undefined> => {
  const listed = await docker.listNetworks({ names: [REPLICA_NETWORK] })
  const networks = await Promise.all(listed.map(({ Id }) => docker.inspectNetwork(Id)))
  const users = ({ Containers }: DockerNetwork): number => Object.keys(Containers).length
  const [network, ...duplicates] = networks.sort(
    (a, b) => users(b) - users(a) || a.Id.localeCompare(b.Id),
  )
  for (const { Id, Labels } of duplicates) {
    if (Labels[LABEL.helper] !== undefined) await ignoreNotFound(docker.removeNetwork(Id))
  }
  return network
}

const LABELS = { [LABEL.helper]: 'network' }

/** Selects the network `serfnode`, and any trial network that a killed process has left. */
export const HOST_NETWORK_LABEL = `${LABEL.helper}=network`

/** It is reserved, so it takes no subnet that a Compose file may name, such as 172.18.0.0/16. */
const PREFERRED_SUBNET = '240.78.0.0/16'

/** Another process may be creating the network at the same time. */
const RETRY_MS = 200
const MAX_ATTEMPTS = 20

const createNetwork = async (docker: NetworkDocker): Promise<DockerNetwork> => {
  for (let attempt = 1; ; attempt++) {
    try {
      const addresses = toIpamConfig(
        attempt === 1 ? [PREFERRED_SUBNET] : await chooseSubnets(docker),
      )
      const id = await docker.createNetwork(REPLICA_NETWORK, {
        labels: LABELS,
        ipam: { Config: [addresses] },
      })
      if (await keepIfUnique(docker, id)) return await docker.inspectNetwork(id)
    } catch (error) {
      if (!isDockerError(error) || error.code === 'unreachable' || attempt >= MAX_ATTEMPTS)
        throw error
    }
    await pause(RETRY_MS * (0.5 + Math.random()))
    const existing = await findNetwork(docker)
    if (existing) return existing
  }
}

/** Lets the engine choose the subnets of a trial network. */
const chooseSubnets = async (docker: NetworkDocker): Promise<string[]> => {
  const name = `${REPLICA_NETWORK}-trial-${randomBytes(4).toString('hex')}`
  const id = await docker.createNetwork(name, { labels: LABELS })
  const { IPAM } = await docker.inspectNetwork(id).finally(() => docker.removeNetwork(id))
  return IPAM.Config.flatMap(({ Subnet }) => Subnet ?? [])
}

/** Whoever sees a second network gives way, because its creator may already rely on it. */
const keepIfUnique = async (docker: NetworkDocker, id: string): Promise<boolean> => {
  const listed = await docker.listNetworks({ names: [REPLICA_NETWORK] })
  if (listed.every(({ Id }) => Id === id)) return true
  await docker.removeNetwork(id)
  return false
}

/** Containers get only the lower half. */
const toIpamConfig = (subnets: readonly string[]) => {
  const [net] = subnets.flatMap((subnet) => splitSubnet(subnet) ?? [])
  if (net) return { Subnet: net.subnet, Gateway: net.gateway, IPRange: net.lower }
  throw new HostNetworkError(
    'small',
    `the Docker engine allocates subnets that are too small: ${subnets.join(', ')}`,
  )
}
