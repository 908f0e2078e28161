import type { Docker } from '../../docker/client.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { createHostClient } from './call-host.ts'
import { followMoves, hostPath } from './follow-moves.ts'
import { findHostNode } from './host-node.ts'
import { removeHost } from './remove-host.ts'
import { replicaName } from './replica-table.ts'

/**
 * Moves the replicas of a host to the others, and removes all from its engine but images and data. Resolves to
 * the id that the host had; undefined: it is no host.
 */
export const drainAndRemoveHost = async (
  docker: Docker,
  context: CommandContext,
): Promise<string | undefined> => {
  const node = await findHostNode(docker)
  if (!node) return undefined
  await docker.startContainer(node.Id)
  const leaving = createHostClient(docker, node.Id, context.signal)
  const { self } = await leaving.hosts()
  const { replicas } = await followMoves(leaving, hostPath(self), { drained: true }, context)
  const bound = replicas.filter(({ host, stuck }) => host === self && stuck !== undefined)
  if (bound.length > 0) {
    throw new CliError(
      'conflict',
      `${bound.map(replicaName).join(', ')} cannot move off that host, so the host is drained but not removed`,
      { hint: 'see "Moving data" in docs/hosts.md' },
    )
  }
  await removeHost(docker, node, context)
  return self
}
