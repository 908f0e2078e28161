import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import { listNodes } from '../../connect/nodes/nodes.ts'
import { refuseOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { aimCommand } from '../../lib/steps.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { removeNode } from '../../runtime/children/remove-node.ts'
import { stopNodeContainer } from '../../runtime/children/stop-node-container.ts'
import { removeUnusedFileVolumes } from '../../runtime/files/file-volume.ts'
import { runPreStop } from '../../runtime/hooks/exec-hooks.ts'
import { removeReleaseTags } from '../../runtime/images/keep-release-images.ts'
import { HOST_NODE, joinedContainers, LABEL } from '../../runtime/labels.ts'
import { listStoredCopies, removeStoredCopy } from '../../runtime/mounts/stored-copies.ts'
import { type ObservedContainer, toObservedContainer } from '../../runtime/observed-container.ts'
import {
  DEFAULT_GRACE_S,
  findSharedVolume,
  stopAndRemoveContainer,
} from '../../runtime/remove-container.ts'
import { inspectReplicas } from '../../runtime/replicas/observe-engine.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { listAnchors, removeAnchors } from '../../runtime/volumes/anchors/anchor-container.ts'
import {
  findHostRemoval,
  markHostRemoval,
  unmarkHostRemoval,
} from '../../runtime/volumes/removal-marker.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { toConvertStep } from '../../spec/service/folder-conversion.ts'
import {
  HOST_SETTING_NAMES,
  IMAGE_CLEANUP,
  INGRESS_SETTING_NAMES,
} from '../../spec/settings/host-settings.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { discardNode } from '../replace-node/backup-node.ts'
import { findNamed, listLeftovers } from '../replace-node/leftovers.ts'
import { awaitCluster } from './await-cluster.ts'
import { hasHostNetworking, removeHostNetworking } from './host-networking.ts'
import { handOver } from './leave/hand-over.ts'
import { sweepHost } from './leave/sweep-host.ts'

/**
 * Undefined while the node has a service or another host. Otherwise what its removal would lose, each
 * with the command that deletes it.
 */
export const listIdleHostData = async (
  host: HostClient,
  serfnode: string,
): Promise<string[] | undefined> => {
  const [services, { hosts, custody }, containers, oneOffs] = await Promise.all([
    host.services(),
    host.hosts(),
    host.docker.listContainers({ all: true, labels: [LABEL.replica] }),
    host.docker.listContainers({ labels: [LABEL.oneOff] }),
  ])
  // Laptops and Compose files rely on a named cluster, also while it has no app.
  if (findClusterIdentity(hosts)) return undefined
  const replicas = containers.map(({ Labels }) => parseReplicaId(Labels[LABEL.replica] ?? ''))
  const hasApp = [...services, ...replicas].some(({ project }) => project !== INGRESS_PROJECT)
  if (hosts.length !== 1 || hasApp || oneOffs.length > 0) return undefined
  const [{ items }, shared] = await Promise.all([host.get('/v1/kv'), host.get('/v1/settings')])
  const resets = [...HOST_SETTING_NAMES, ...INGRESS_SETTING_NAMES, IMAGE_CLEANUP].flatMap((name) =>
    shared.settings[name] ? `${name}=` : [],
  )
  return [
    ...(items.length > 0 ? [`shared values (${serfnode} kv rm KEY)`] : []),
    // Only its records keep `up` from an outdated folder or volume.
    ...(custody?.conversions ?? []).map((each) =>
      each.phase === 'done'
        ? `converted volume ${each.volume} (with all data of its project: ${serfnode} down -v -p ${each.project})`
        : `unfinished conversion (on its host: docker volume rm -f ${each.volume}; ${aimCommand(toConvertStep('', each, each.key, '--cancel'), serfnode)})`,
    ),
    ...(shared?.certificates_until ? [`certificates (${serfnode} leave)`] : []),
    ...(resets.length > 0 ? [`settings (${serfnode} host set ${resets.join(' ')})`] : []),
  ]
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
  const removals = new Map<string, Promise<void>>()
  const remove = async (container: ObservedContainer): Promise<void> => {
    // Those that join its namespaces go first.
    const joiners = containers.filter(({ labels }) =>
      joinedContainers(labels).includes(container.id),
    )
    await Promise.all(joiners.map(removeOnce))
    await runPreStop(docker, container, { signal: new AbortController().signal }).catch(() => {
      // As on a node, a hook that fails does not keep its container from being removed.
    })
    await stopAndRemoveContainer(docker, container, { scope: HOST_VOLUME_SCOPE })
  }
  const removeOnce = (container: ObservedContainer): Promise<void> => {
    const removal = removals.get(container.id) ?? remove(container)
    removals.set(container.id, removal)
    return removal
  }
  await Promise.all(selected.map(removeOnce))
}

/** Removes a host's node, if it still has one, and everything it created, except service data. */
export const removeHost = async (
  docker: Docker,
  node: ContainerInspect | undefined,
  { err }: Pick<OperationContext, 'err'>,
  beforeNetworks?: () => Promise<void>,
): Promise<void> => {
  if (node) await removeHostNode(docker, node)
  await removeReplicas(docker)
  await removeAnchors(docker)
  await beforeNetworks?.()
  await Promise.all([
    removeOwnVolumes(docker),
    removeHostNetworking(docker, err),
    removeReleaseTags([], { docker }),
  ])
  await unmarkHostRemoval(docker)
}

/** Also ends what other commands may have running there, and deletes the node's state under any name. */
export const uninstallHost = (
  docker: Docker,
  node: ContainerInspect | undefined,
  context: Pick<OperationContext, 'err'>,
): Promise<void> =>
  removeHost(docker, node, context, async () => {
    await sweepHost(docker)
    const state = node?.Mounts.find(({ Destination }) => Destination === STATE_DIR)?.Name
    if (state) await removeVolumeIfFree(docker, state)
  })

const removeHostNode = async (docker: Docker, node: ContainerInspect): Promise<void> => {
  await discardOtherVersions(docker, node.Id)
  await stopNodeContainer(docker, node.Id, DEFAULT_GRACE_S)
  await markHostRemoval(docker, findSharedVolume({ mounts: node.Mounts })).catch((error) => {
    // A host with a full disk must be removable too.
    if (!isDockerError(error)) throw error
  })
  await removeNode(docker, node.Id, { volumes: false, timeoutS: 0 })
}

/** An upgrade that was killed leaves a second node, which the next `up` would bring back. */
const discardOtherVersions = async (docker: Docker, nodeId: string): Promise<void> => {
  const nodes = await listNodes(docker)
  const leftovers = listLeftovers(nodes, HOST_NODE)
  if (leftovers.length === 0) return
  for (const other of new Set([findNamed(nodes, HOST_NODE), ...leftovers]))
    if (other && other.Id !== nodeId) await discardNode(docker, other.Id)
}

const removeOwnVolumes = async (docker: Docker): Promise<void> => {
  const volumes = await docker.listVolumes()
  await removeUnusedFileVolumes(docker, volumes)
  for (const hash of listStoredCopies(volumes)) await removeStoredCopy(docker, hash)
  const { sharedVolume } = findHostRemoval(volumes) ?? {}
  if (sharedVolume) await removeVolumeIfFree(docker, sharedVolume)
  await removeVolumeIfFree(docker, HOST_NODE)
}

const hasLeftovers = async (docker: Docker): Promise<boolean> =>
  (await hasHostNetworking(docker)) ||
  (await listAnchors(docker)).length > 0 ||
  findHostRemoval(await docker.listVolumes()) !== undefined

/**
 * Removes what a node has left that is gone or does not stay up. Its replicas cannot be moved first.
 * Resolves to false if there is nothing.
 */
export const removeDeadHost = async (
  docker: Docker,
  node: ContainerInspect | undefined,
  context: Pick<OperationContext, 'err'>,
): Promise<boolean> => {
  if (!node && !(await hasLeftovers(docker))) return false
  warn(
    context.err,
    `the node of this host ${node ? 'does not start' : 'is gone'}, so its replicas are removed without a handover; other hosts take over those without data`,
  )
  await uninstallHost(docker, node, context)
  return true
}

/**
 * Moves a host's replicas to the others, then removes everything from its engine except images and
 * data. Resolves to the host's id, or to undefined if the engine is not a host.
 */
export const drainAndRemoveHost = async (
  docker: Docker,
  context: StreamingContext,
): Promise<string | undefined> => {
  const node = await findHostNode(docker)
  if (!node) return undefined
  refuseOldNode(node)
  await docker.startContainer(node.Id)
  const leaving = createHostClient(docker, node.Id, context.signal)
  const placement = await awaitCluster(leaving)
  if (!placement.excluded) await handOver(leaving, placement, { moving: [], stopping: [] }, context)
  await uninstallHost(docker, node, context)
  return placement.self
}
