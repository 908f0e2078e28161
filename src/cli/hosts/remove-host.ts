import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import { LABEL } from '../../runtime/labels.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { stopAndRemoveContainer } from '../../runtime/remove-container.ts'
import { inspectReplicas } from '../../runtime/replicas/observe-engine.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { parseReplicaId } from '../../runtime/replicas/rollout.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { replicaName } from '../output/replica-table.ts'
import { followMoves, hostPath } from './follow-moves.ts'
import type { HostClient } from './host-client.ts'
import { createHostClient } from './host-client.ts'
import { findHostNode, HOST_NODE } from './host-node.ts'
import { removeNetwork } from './remove-network.ts'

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
      { hint: 'see "Moving data" in docs/guides/adding-hosts.md' },
    )
  }
  await removeHost(docker, node, context)
  return self
}
