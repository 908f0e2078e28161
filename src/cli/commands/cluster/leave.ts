import { createHostClient } from '../../../connect/api/host-client.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { awaitCluster } from '../../../operations/hosts/await-cluster.ts'
import {
  drainAndRemoveHost,
  removeDeadHost,
  removeHost,
} from '../../../operations/hosts/remove-host.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { defineCommand } from '../../command.ts'

export const leave = defineCommand<object>({
  summary: 'remove this machine from the cluster of hosts',
  description:
    'Moves its replicas to the other hosts, then removes its node and everything that the node created. Images and service data stay. A node that is stopped is started for this; if it is gone or does not start, the replicas are removed without a handover. To do the same over ssh: serfnode deploy --ip HOST --stop',
  arguments: [],
  options: [],
  examples: [['serfnode leave', 'then, on another host: serfnode host rm NAME']],
  runsIn: 'anywhere',
  run: async (_, context) => {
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
      context.err.line(
        'this host has left; to forget it, run on another host: serfnode host rm NAME',
      )
      return 0
    }
    const { self, hosts, excluded } = placement
    if (excluded !== undefined) {
      await removeHost(docker, node, context)
      context.err.line('this host has left; its images and service data stay')
      return 0
    }
    if (!hosts.some((other) => other.id !== self && isHostReachable(other))) {
      throw new CommandError('conflict', 'no other host is up that could take over', {
        hint: 'to remove the services instead: serfnode down',
      })
    }
    await drainAndRemoveHost(docker, context)
    const name = hosts.find(({ id }) => id === self)?.name ?? self
    context.err.line(
      printable(
        `${name} has left; to remove it from the list of hosts, run on another host: serfnode host rm ${name}`,
      ),
    )
    return 0
  },
})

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
