// Up to 1.1.0. Replaces a network `serfnode` that has the outdated subnet. Each step
// follows from what the engine has, so the next agent continues the work of one that was killed.

import type { ContainerSummary, Docker } from '../../../drivers/docker/client.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../../drivers/docker/inspect.ts'
import { describeError, SerfnodeError } from '../../../lib/errors.ts'
import { findHostSubnet } from '../../host-network/choose-subnet.ts'
import { isNodeContainer, LABEL } from '../../labels.ts'
import { removePortTable } from '../../ports/remove-ports.ts'
import { ignoreNotFound } from '../../remove-container.ts'
import { ensureHostNetwork, type SavedHost } from '../../replicas/host-network.ts'
import { REPLICA_NETWORK } from '../../replicas/replica-network.ts'
import type { HostSubnet } from '../../replicas/service-addresses.ts'
import { planMigration } from './plan-migration.ts'

class MigrationError extends SerfnodeError<'busy'> {}

export type MigrationOptions = {
  node: { id: string; image: string }
  hasJoined: boolean
  saved: SavedHost | undefined
}

/**
 * Returns the new subnet, or `outdated` with the reason why it stays. After a rejection the caller
 * tries again. The node opens the ports and replaces the router as it would at any start.
 */
export const migrateHostNetwork = async (
  docker: Docker,
  outdated: HostSubnet,
  { node, hasJoined, saved }: MigrationOptions,
): Promise<HostSubnet> => {
  const containers = await docker.listContainers({ all: true })
  const otherHostNodes = (await findHostNodes(docker, containers)).filter((id) => id !== node.id)
  const savedProjects = saved?.projects
  const plan = planMigration({
    containers,
    self: node.id,
    otherHostNodes,
    hasJoined,
    savedProjects,
  })
  if (plan.type === 'postpone') return withProblem(outdated, [...plan.steps, RESTART_NODE])
  if (plan.type === 'wait')
    throw new MigrationError('busy', `waiting for the node ${plan.node} to stop`, {
      retryable: true,
    })

  // This takes a helper, so it happens while the ports are still open.
  const subnet = await findHostSubnet(docker, saved?.ranges ?? []).catch(() => {
    // `ensureHostNetwork` tries again.
    return undefined
  })
  try {
    if (plan.remove.some(({ Labels }) => LABEL.ports in Labels))
      await removePortTable(docker, node.image)
    // One at a time, because Docker 20.10 miscounts containers that leave a network at once.
    for (const { Id } of plan.remove)
      await ignoreNotFound(docker.removeContainer(Id, { force: true }))
    for (const { Id } of plan.disconnect) await disconnect(docker, Id)
    await docker.removeNetwork(REPLICA_NETWORK)
  } catch (error) {
    if (!isRefusal(error)) throw error
    const step = `restart Docker, and with it all containers of that host, since it refused to remove it (${describeError(error)})`
    return withProblem(outdated, [step])
  }
  return ensureHostNetwork(docker, { readSaved: async () => saved, subnet })
}

const RESTART_NODE = 'run on that host: docker restart serfnode-host'

const withProblem = (outdated: HostSubnet, steps: readonly string[]): HostSubnet => ({
  ...outdated,
  problem: `firewall rules for private addresses do not protect the published ports, because the Docker network ${REPLICA_NETWORK} is in ${outdated.subnet}; to replace it, ${steps.join(', then ')}`,
})

/** The engine has answered, and the network is still there. */
const isRefusal = (error: unknown): boolean =>
  isDockerError(error) && error.facts['status'] !== undefined && error.code !== 'not-found'

/** A command may be removing the previous node, or have disconnected it. */
const disconnect = (docker: Docker, id: string): Promise<void> =>
  docker.disconnectNetwork(REPLICA_NETWORK, id).catch((error) => {
    // If the container is still on the network, the removal of that fails.
    if (!isRefusal(error) && !isDockerError(error, 'not-found')) throw error
  })

/** By their setting, because `up` disconnects the previous node before it stops it. */
const findHostNodes = async (docker: Docker, containers: readonly ContainerSummary[]) => {
  const nodes = containers.filter(({ Labels }) => LABEL.image in Labels && isNodeContainer(Labels))
  const inspected = await Promise.all(nodes.map(({ Id }) => inspectIfExists(docker, Id)))
  return inspected.flatMap((node) =>
    node?.Config.Env.some((each) => /^SERFNODE_HOST=(1|true|yes|on)$/i.test(each)) ? node.Id : [],
  )
}
