import type { HostClient } from '../../connect/api/host-client.ts'
import { requireHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from './await-cluster.ts'
import { type HostPath, hostPath } from './follow-moves.ts'
import { removeReplicas } from './remove-host.ts'

/** A node that stops is given this long. */
const STOP_TIMEOUT_S = 30

const requireClone = async (
  context: OperationContext,
): Promise<{ host: HostClient; path: HostPath }> => {
  const host = await requireHost(context)
  const { self, clone } = await awaitCluster(host)
  if (clone) return { host, path: hostPath(self) }
  throw new CommandError('conflict', "this machine has no copy of another host's identity", {
    hint: 'run the command on the machine that ps names',
  })
}

/** Gives a cloned machine an identity of its own, and resolves to its new id. */
export const resetClone = async (context: OperationContext): Promise<string> => {
  const { host, path } = await requireClone(context)
  await removeReplicas(host.docker)
  await host.post(path, { identity: 'reset' })
  return (await awaitCluster(host)).self
}

/** Lets a cloned machine take the place of its original. */
export const replaceOriginal = async (context: OperationContext): Promise<void> => {
  if (context.inNode) {
    throw new CommandError('usage', 'a node cannot restart itself', {
      hint: [{ text: 'on its host', command: 'serfnode host takeover', is_local: true }],
    })
  }
  const { host, path } = await requireClone(context)
  await host.post(path, { identity: 'takeover' })
  // Otherwise the replicas that the node has stopped would count as having exited by themselves.
  await host.docker.restartContainer(host.id, { timeoutS: STOP_TIMEOUT_S })
  const { excluded } = await awaitCluster(host)
  if (excluded !== undefined) throw new CommandError('conflict', excluded)
}
