// The two ways out for a machine that has a copy of another host's identity.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { awaitCluster } from '../../../operations/hosts/await-cluster.ts'
import { type HostPath, hostPath } from '../../../operations/hosts/follow-moves.ts'
import { removeReplicas } from '../../../operations/hosts/remove-host.ts'
import { type CommandContext, defineCommand } from '../../command.ts'

/** A node that stops is given this long. */
const STOP_TIMEOUT_S = 30

const requireClone = async (
  context: CommandContext,
): Promise<{ host: HostClient; path: HostPath }> => {
  const host = await requireHost(context)
  const { self, clone } = await awaitCluster(host)
  if (clone) return { host, path: hostPath(self) }
  throw new CommandError('conflict', "this machine has no copy of another host's identity", {
    hint: 'run the command on the machine that serfnode ps names',
  })
}

export const hostReset = defineCommand<object>({
  summary: 'give a cloned machine an identity of its own',
  description:
    'Run it on the clone, which then joins the cluster as a new host. Removes its copies of the containers of replicas. Its volumes stay, and services keep using those of the original. Any other host refuses the command.',
  arguments: [],
  options: [],
  examples: [['serfnode host reset', 'then, to move replicas to it: serfnode rebalance']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    const { host, path } = await requireClone(context)
    await removeReplicas(host.docker)
    await host.post(path, { identity: 'reset' })
    const { self } = await awaitCluster(host)
    context.err.line(printable(`this machine is now a host of its own, with the id ${self}`))
    return 0
  },
})

export const hostTakeover = defineCommand<object>({
  summary: 'let a cloned machine replace its original',
  description:
    'Run it on the clone, once the original is switched off. The clone then runs the replicas of that host, with its own copy of their data. If the original returns, it is treated as the clone.',
  arguments: [],
  options: [],
  examples: [['serfnode host takeover', 'after restoring a snapshot beside a broken machine']],
  runsIn: 'anywhere',
  run: async (_, context) => {
    if (context.inNode) {
      throw new CommandError('usage', 'a node cannot restart itself', {
        hint: 'on its host: serfnode host takeover',
      })
    }
    const { host, path } = await requireClone(context)
    await host.post(path, { identity: 'takeover' })
    // Otherwise the replicas that the node has stopped would count as having exited by themselves.
    await host.docker.restartContainer(host.id, { timeoutS: STOP_TIMEOUT_S })
    const { excluded } = await awaitCluster(host)
    if (excluded !== undefined) throw new CommandError('conflict', excluded)
    context.err.line('this machine has taken the place of its original')
    return 0
  },
})
