import type { Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../labels.ts'
import { REPLICA_NETWORK } from './replica-container.ts'
import { type HostSubnet, splitSubnet } from './service-addresses.ts'

export class HostNetworkError extends SerfnodeError<'taken' | 'small'> {}

type Asked = Pick<Docker, 'listNetworks' | 'inspectNetwork' | 'createNetwork' | 'removeNetwork'>

/** The network of this host's replicas, which is made if there is none. */
export const ensureHostNetwork = async (docker: Asked): Promise<HostSubnet> => {
  const network = (await findNetwork(docker)) ?? (await makeNetwork(docker))
  const [{ Subnet = '', IPRange } = {}] = network.IPAM.Config
  const net = splitSubnet(Subnet)
  if (net && IPRange === net.lower && network.Labels[LABEL.helper] !== undefined) return net
  const advice = 'remove or rename it: docker network rm serfnode'
  throw new HostNetworkError(
    'taken',
    `the Docker network ${REPLICA_NETWORK} was made by somebody else; ${advice}`,
  )
}

/** Gives the host's node its address there. */
export const joinHostNetwork = async (
  docker: Pick<Docker, 'connectNetwork'>,
  nodeId: string,
  { node }: HostSubnet,
): Promise<void> => {
  await docker.connectNetwork(REPLICA_NETWORK, nodeId, { address: node }).catch((error) => {
    // A container that was started again has it already.
    if (!/already exists in network/.test(String(error))) throw error
  })
}

const findNetwork = async (docker: Asked): Promise<DockerNetwork | undefined> => {
  const [found] = await docker.listNetworks({ names: [REPLICA_NETWORK] })
  return found && docker.inspectNetwork(found.Id)
}

const LABELS = { [LABEL.helper]: 'network' }

/** Somebody else may be making it at the same moment. */
const AGAIN_MS = 200
const MOST_TRIES = 20

/** The engine chooses the subnet, of which it then gets only the lower half for its containers. */
const makeNetwork = async (docker: Asked): Promise<DockerNetwork> => {
  for (let tries = 1; ; tries++) {
    try {
      const first = await docker.createNetwork(REPLICA_NETWORK, { labels: LABELS })
      const { IPAM } = await docker.inspectNetwork(first)
      await docker.removeNetwork(first)
      const addresses = addressesOf(IPAM)
      const made = await docker.createNetwork(REPLICA_NETWORK, { labels: LABELS, addresses })
      return await docker.inspectNetwork(made)
    } catch (error) {
      if (!isDockerError(error) || error.code === 'unreachable' || tries >= MOST_TRIES) throw error
      await pause(AGAIN_MS)
      const found = await findNetwork(docker)
      if (found?.IPAM.Config[0]?.IPRange) return found
    }
  }
}

const addressesOf = ({ Config }: DockerNetwork['IPAM']) => {
  const [net] = Config.flatMap(({ Subnet = '' }) => splitSubnet(Subnet) ?? [])
  if (net) return { Subnet: net.subnet, Gateway: net.gateway, IPRange: net.lower }
  const has = Config.map(({ Subnet }) => Subnet).join(', ')
  throw new HostNetworkError('small', `the Docker engine gives networks that are too small: ${has}`)
}
