// Chooses the subnet of the network `serfnode`. It must be private, because that is how common
// firewall rules recognize a container.
import { randomBytes } from 'node:crypto'
import type { Docker } from '../../drivers/docker/client.ts'
import type { HelperDocker } from '../../drivers/docker/helpers/lifecycle.ts'
import { readHostRoutes } from '../../drivers/docker/host-routes.ts'
import { isCidr, overlaps } from '../../lib/ip.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { isNodeContainer, LABEL } from '../labels.ts'

export type SubnetDocker = HelperDocker & Pick<Docker, 'listContainers' | 'listNetworks'>

/**
 * In order of preference. They lie outside the default pools of Compose networks, and away from the
 * round subnets that files name, such as the 172.18.0.0/16 that the engine would choose.
 */
const CANDIDATES = ['10.207.240.0/20', '10.173.208.0/20', '172.27.208.0/20', '192.168.104.0/21']

const TIMEOUT_MS = 30_000

export const chooseHostSubnet = (used: readonly string[]): string | undefined =>
  CANDIDATES.find((subnet) => !used.some((range) => overlaps(range, subnet)))

/**
 * Docker does not check a given subnet against the host's routes, so a helper of the newest node
 * reads them. Undefined if there is no node, or no candidate is free.
 */
export const findHostSubnet = async (
  docker: SubnetDocker,
  clusterRanges: readonly string[],
): Promise<string | undefined> => {
  const [node] = (await docker.listContainers({ all: true, labels: [LABEL.image] }))
    .filter(({ Labels }) => isNodeContainer(Labels))
    .sort((a, b) => b.Created - a.Created)
  if (!node) return undefined
  const helper = {
    docker,
    node: { id: node.Id, image: node.ImageID },
    labels: { [LABEL.helper]: 'host-address', [LABEL.owner]: node.Id },
    signal: deadlineSignal(TIMEOUT_MS),
  }
  // The command and the node may do this at the same time.
  const { routes } = await readHostRoutes(helper, `subnet-${randomBytes(4).toString('hex')}`)
  const subnets = (await docker.listNetworks())
    .flatMap(({ IPAM }) => IPAM.Config)
    .flatMap(({ Subnet = '' }) => (isCidr(Subnet) ? Subnet : []))
  return chooseHostSubnet([...routes, ...subnets, ...clusterRanges])
}
