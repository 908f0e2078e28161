import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import { removeUnusedFileVolumes } from '../../runtime/files/file-volume.ts'
import { runPreStop } from '../../runtime/hooks/exec-hooks.ts'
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
import { setHostDrained } from './follow-moves.ts'
import { createHostClient, type HostClient } from './host-client.ts'
import { findHostNode, HOST_NODE } from './host-node.ts'
import { removeNetwork } from './remove-network.ts'

/** Whether removing the node would lose nothing: no service, no other host, no stored value. */
export const isHostIdle = async (host: HostClient): Promise<boolean> => {
  const [services, { hosts }, { items }, containers, oneOffs] = await Promise.all([
    host.services(),
    host.hosts(),
    host.get<{ items: unknown[] }>('/v1/kv'),
    host.docker.listContainers({ all: true, labels: [LABEL.replica] }),
    host.docker.listContainers({ labels: [LABEL.oneOff] }),
  ])
  return hosts.length === 1 && [services, items, containers, oneOffs].flat().length === 0
}

/**
 * Removes replicas from an engine: all, those of a project, or those of some of its services. Their
 * volumes stay.
 */
export const removeReplicas = async (
  docker: Docker,
  project?: string,
  services?: readonly string[],
): Promise<void> => {
  const containers = (await inspectReplicas(docker)).map(toObservedContainer)
  const selected = containers.filter(({ taskId }) => {
    const slot = parseReplicaId(taskId)
    return slot.project === (project ?? slot.project) && (services?.includes(slot.service) ?? true)
  })
  await Promise.all(
    selected.map(async (container) => {
      await runPreStop(docker, container, { signal: new AbortController().signal }).catch(() => {
        // As on a node, a hook that fails does not keep its container from being removed.
      })
      await stopAndRemoveContainer(docker, container, { scope: HOST_VOLUME_SCOPE })
    }),
  )
}

/** Removes a host's node and everything it created, except service data. */
export const removeHost = async (
  docker: Docker,
  node: ContainerInspect,
  { err }: Pick<CommandContext, 'err'>,
): Promise<void> => {
  await removeNode(docker, node.Id, { volumes: false })
  await removeReplicas(docker)
  await removeUnusedFileVolumes(docker, await docker.listVolumes())
  await removeVolumeIfFree(docker, HOST_NODE)
  await removeNetwork(docker, err)
}

/**
 * Moves a host's replicas to the others, then removes everything from its engine except images and
 * data. Resolves to the host's id, or to undefined if the engine is not a host.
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
  const { replicas } = await setHostDrained(leaving, self, true, context)
  const pinned = replicas.filter(({ host, stuck }) => host === self && stuck !== undefined)
  if (pinned.length > 0) {
    throw new CliError(
      'conflict',
      `${pinned.map(replicaName).join(', ')} cannot move off that host, so the host is drained but not removed`,
      { hint: 'see "Moving a service with its data" in docs/guides/data.md' },
    )
  }
  await removeHost(docker, node, context)
  return self
}
