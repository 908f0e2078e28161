import { createHostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { StreamingContext } from '../context.ts'
import { awaitCluster } from './await-cluster.ts'
import { drainAndRemoveHost, removeDeadHost, removeHost } from './remove-host.ts'

/** `excluded`: the cluster had removed this host already. */
export type Departure = { type: 'drained'; name: string } | { type: 'without-node' | 'excluded' }

/** Removes this machine from the cluster. */
export const leaveCluster = async (context: StreamingContext): Promise<Departure> => {
  if (context.inNode) {
    throw new CommandError('usage', 'a node cannot remove itself', {
      hint: 'on its host: serfnode leave',
    })
  }
  const docker = await context.docker()
  const node = await findHostNode(docker)
  const placement = node && (await reviveNode(docker, node.Id, context.signal))
  if (!placement) {
    if (!(await removeDeadHost(docker, node, context))) {
      throw new CommandError('no-node', 'no node runs services on this host', {
        hint: 'start some with: serfnode up',
      })
    }
    return { type: 'without-node' }
  }
  const { self, hosts, excluded } = placement
  if (excluded !== undefined) {
    await removeHost(docker, node, context)
    return { type: 'excluded' }
  }
  if (!hosts.some((other) => other.id !== self && isHostReachable(other))) {
    throw new CommandError('conflict', 'no other host is up that could take over', {
      hint: 'to remove the services instead: serfnode down',
    })
  }
  await drainAndRemoveHost(docker, context)
  return { type: 'drained', name: hosts.find(({ id }) => id === self)?.name ?? self }
}

/** Starts the node if necessary, and waits until it knows its peers. Undefined if it cannot run. */
const reviveNode = async (
  docker: Docker,
  id: string,
  signal: AbortSignal,
): Promise<PlacementView | undefined> => {
  const host = createHostClient(docker, id, signal)
  try {
    await docker.startContainer(id)
    return await awaitCluster(host)
  } catch (cause) {
    signal.throwIfAborted()
    if (!(cause instanceof CommandError || isDockerError(cause))) throw cause
    const { Name, State } = await docker.inspectContainer(id)
    if (!State.Running || State.Restarting) return undefined
    throw new CommandError('failed', 'the node of this host does not answer', {
      cause,
      hint: `to leave without it: docker rm --force ${Name.slice(1)}, then serfnode leave`,
    })
  }
}
