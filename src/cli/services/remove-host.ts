import { stopAndRemoveContainer } from '../../children/clear.ts'
import { LABEL } from '../../children/labels.ts'
import { removeNode } from '../../children/remove-node.ts'
import { removeVolumeIfFree } from '../../children/remove-volume.ts'
import { toObservedContainer } from '../../children/types.ts'
import type { ContainerInspect, Docker } from '../../docker/client.ts'
import { inspectReplicas } from '../../replicas/look.ts'
import { HOST_VOLUME_SCOPE } from '../../replicas/replica-container.ts'
import { parseReplicaId } from '../../replicas/rollout.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import type { HostClient } from './call-host.ts'
import { createHostClient } from './call-host.ts'
import { followMoves, hostPath } from './follow-moves.ts'
import { findHostNode, HOST_NODE } from './host-node.ts'
import { removeNetwork } from './remove-network.ts'
import { replicaName } from './replica-table.ts'

/** Whether the node has nothing that would be lost with it: no service, no other host, no stored value. */
export const isHostIdle = async (host: HostClient): Promise<boolean> => {
  const [services, { hosts }, { items }, left] = await Promise.all([
    host.services(),
    host.hosts(),
    host.get<{ items: unknown[] }>('/v1/kv'),
    host.docker.listContainers({ all: true, labels: [LABEL.replica] }),
  ])
  return hosts.length === 1 && services.length + items.length + left.length === 0
}

/** Removes the containers of a project from an engine, or those of all projects. Their volumes stay. */
export const removeReplicas = async (docker: Docker, project?: string): Promise<void> => {
  const all = (await inspectReplicas(docker)).map(toObservedContainer)
  const own = all.filter(
    ({ child }) => project === undefined || parseReplicaId(child).project === project,
  )
  await Promise.all(
    own.map((one) => stopAndRemoveContainer(docker, one, { home: HOST_VOLUME_SCOPE })),
  )
}

/** Removes the node of a host and all that it has made, but for the data of services. */
export const removeHost = async (
  docker: Docker,
  node: ContainerInspect,
  { err }: Pick<CommandContext, 'err'>,
): Promise<void> => {
  await removeNode(docker, node.Id, { volumes: false })
  await removeReplicas(docker)
  await removeVolumeIfFree(docker, HOST_NODE)
  await removeNetwork(docker, err)
}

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
