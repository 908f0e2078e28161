import { randomBytes } from 'node:crypto'
import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { findHostSubnet, type SubnetDocker } from '../host-network/choose-subnet.ts'
import { LABEL } from '../labels.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { REPLICA_NETWORK } from './replica-network.ts'
import { type HostSubnet, splitSubnet } from './service-addresses.ts'

class HostNetworkError extends SerfnodeError<'taken' | 'small'> {}

type NetworkDocker = SubnetDocker &
  Pick<Docker, 'inspectNetwork' | 'createNetwork' | 'removeNetwork'>

/** From a node's saved records. `ranges` are the cluster's subnets and the routes of its hosts. */
export type SavedHost = { id: string; projects: number; ranges: readonly string[] }

/** They apply only to a network that has to be created. */
type CreationOptions = {
  readSaved?(): Promise<SavedHost | undefined>
  /** One that is known to be free. */
  subnet?: string | undefined
}

/** Returns the subnet of this host's replica network, and creates the network if it is missing. */
export const ensureHostNetwork = async (
  docker: NetworkDocker,
  options: CreationOptions = {},
): Promise<HostSubnet> => {
  const network = (await findNetwork(docker)) ?? (await createNetwork(docker, options))
  const [{ Subnet = '', IPRange } = {}] = network.IPAM.Config
  const net = splitSubnet(Subnet)
  // Podman does not report the range.
  if (net && (IPRange || net.lower) === net.lower && network.Labels[LABEL.helper] !== undefined)
    return net
  const hint = 'remove or rename it on that host: docker network rm serfnode'
  throw new HostNetworkError(
    'taken',
    `the Docker network ${REPLICA_NETWORK} was not created by Serfnode; ${hint}`,
  )
}

/** Keeps the host's id on a network that takes the place of the one from which it was derived. */
const HOST_ID_LABEL = 'io.serfnode.host-id'

/** The id for a host on this engine that has no saved one. */
export const readEngineHostId = async (docker: Pick<Docker, 'inspectNetwork'>): Promise<string> => {
  const { Id, Labels } = await docker.inspectNetwork(REPLICA_NETWORK)
  return Labels[HOST_ID_LABEL] ?? Id.slice(0, 12)
}

/** Connects the host's node to the replica network at its fixed address. */
export const joinHostNetwork = async (
  docker: Pick<Docker, 'connectNetwork'>,
  nodeId: string,
  { node }: HostSubnet,
): Promise<void> => {
  try {
    await docker.connectNetwork(REPLICA_NETWORK, nodeId, { address: node })
  } catch (error) {
    // A restarted container is already connected. Docker and Podman word that differently.
    if (!hasCause(error, 'already-connected')) throw error
  }
}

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

/** Another process may be creating the network at the same time. */
const RETRY_MS = 200
const MAX_ATTEMPTS = 20
/** After these the engine chooses the subnet. It avoids the host's routes too. */
const OWN_CHOICE_ATTEMPTS = 3

const createNetwork = async (
  docker: NetworkDocker,
  options: CreationOptions,
): Promise<DockerNetwork> => {
  const saved = await options.readSaved?.()
  const findSubnet = async () => options.subnet ?? findHostSubnet(docker, saved?.ranges ?? [])
  for (let attempt = 1; ; attempt++) {
    try {
      const subnet = attempt <= OWN_CHOICE_ATTEMPTS ? await findSubnet() : undefined
      const addresses = toIpamConfig(subnet ? [subnet] : await chooseSubnets(docker))
      const id = await docker.createNetwork(REPLICA_NETWORK, {
        labels: { ...LABELS, ...(saved && { [HOST_ID_LABEL]: saved.id }) },
        ipam: { Config: [addresses] },
      })
      if (await keepIfUnique(docker, id)) return await docker.inspectNetwork(id)
    } catch (error) {
      const isFinal = error instanceof HostNetworkError || isDockerError(error, 'unreachable')
      if (isFinal || attempt >= MAX_ATTEMPTS) throw error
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
