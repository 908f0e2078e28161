import type { Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../labels.ts'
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
  if (net && IPRange === net.lower && network.Labels[LABEL.helper] !== undefined) return net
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
  await docker.connectNetwork(REPLICA_NETWORK, nodeId, { address: node }).catch((error) => {
    // A restarted container is already connected.
    if (!/already exists in network/.test(String(error))) throw error
  })
}

const findNetwork = async (docker: NetworkDocker): Promise<DockerNetwork | undefined> => {
  const [listed] = await docker.listNetworks({ names: [REPLICA_NETWORK] })
  return listed && docker.inspectNetwork(listed.Id)
}

const LABELS = { [LABEL.helper]: 'network' }

/** Another process may be creating the network at the same time. */
const RETRY_MS = 200
const MAX_ATTEMPTS = 20

/**
 * Lets the engine choose a subnet, then recreates the network with only the lower half for
 * containers.
 */
const createNetwork = async (docker: NetworkDocker): Promise<DockerNetwork> => {
  for (let attempt = 1; ; attempt++) {
    try {
      const trialId = await docker.createNetwork(REPLICA_NETWORK, { labels: LABELS })
      const { IPAM } = await docker.inspectNetwork(trialId)
      await docker.removeNetwork(trialId)
      const addresses = toIpamConfig(IPAM)
      const id = await docker.createNetwork(REPLICA_NETWORK, { labels: LABELS, addresses })
      return await docker.inspectNetwork(id)
    } catch (error) {
      if (!isDockerError(error) || error.code === 'unreachable' || attempt >= MAX_ATTEMPTS)
        throw error
      await pause(RETRY_MS)
      const existing = await findNetwork(docker)
      if (existing?.IPAM.Config[0]?.IPRange) return existing
    }
  }
}

const toIpamConfig = ({ Config }: DockerNetwork['IPAM']) => {
  const [net] = Config.flatMap(({ Subnet = '' }) => splitSubnet(Subnet) ?? [])
  if (net) return { Subnet: net.subnet, Gateway: net.gateway, IPRange: net.lower }
  const subnets = Config.map(({ Subnet }) => Subnet).join(', ')
  throw new HostNetworkError(
    'small',
    `the Docker engine allocates subnets that are too small: ${subnets}`,
  )
}
