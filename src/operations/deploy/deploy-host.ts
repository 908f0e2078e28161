import { createHostClient } from '../../connect/api/host-client.ts'
import { findHost, findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { findNodes, listNodes } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { hostPath } from '../hosts/follow-moves.ts'
import { HOST_ENV, HOST_NODE, HOST_VOLUME } from '../hosts/host-node.ts'
import { drainAndRemoveHost, removeDeadHost, removeHost } from '../hosts/remove-host.ts'
import { listLeftovers } from '../replace-node/leftovers.ts'
import { assertRunsRemoteNodes } from '../run-node/security-modes.ts'
import { awaitJoined } from './await-joined.ts'
import { requestToken } from './cluster-token.ts'
import { type DeployNodeOptions, deploy } from './deploy.ts'
import { planHostImage } from './host-image.ts'

const LEAVE_TIMEOUT_MS = 60_000

/**
 * Adds another machine as a host that runs this cluster's services. Resolves to its node's
 * `ip:port`.
 */
export const deployHost = async (
  target: Parameters<typeof deploy>[0],
  options: DeployNodeOptions,
  context: OperationContext,
): Promise<string> => {
  const local = await context.docker()
  const hasExplicitCluster = options.peer !== undefined || options.tokenFile !== undefined
  const localHost = hasExplicitCluster ? undefined : await requireHost(context)
  if (localHost) assertRunsRemoteNodes(await local.info())
  assertRunsRemoteNodes(await target.docker.info())
  const provideImage = await planHostImage(target, context)
  await clearExcludedHost(target.docker, context)
  await assertNoOtherHostNode(target.docker, target.host.at)
  const imageEngine = await provideImage()
  const progress = createProgress(context.err)
  progress.update('getting the token of this cluster')
  const peer = localHost && (await requestToken(local, localHost.id)).stdout.trim()
  progress.done()
  if (peer === '')
    throw new CommandError('failed', 'the node of this host has no token', {
      hint: 'see why with: serfnode token',
    })
  const cluster = (await findNodes(local)).find(({ containerId }) => containerId === localHost?.id)
    ?.boot?.cluster
  const nodeOptions = {
    name: HOST_NODE,
    ...(cluster && { cluster }),
    ...options,
    ...(peer && { peer }),
    image: SERFNODE_IMAGE,
    imageEngine,
    env: [...HOST_ENV, ...(options.env ?? [])],
    volume: [HOST_VOLUME, ...(options.volume ?? [])],
  }
  let address = await deploy(target, local, nodeOptions, context)
  // The new node may have found the state of a removed host in its volume.
  if (await clearExcludedHost(target.docker, context)) {
    address = await deploy(target, local, nodeOptions, context)
  }
  const added = createHostClient(target.docker, HOST_NODE, context.signal)
  if (localHost) await awaitJoined(localHost, (await added.hosts()).self, context)
  return address
}

const assertNoOtherHostNode = async (docker: Docker, machine: string): Promise<void> => {
  const node = await findHostNode(docker)
  if (!node || node.Name === `/${HOST_NODE}`) return
  // The deployment recovers a node that a killed command has renamed.
  if (listLeftovers(await listNodes(docker), HOST_NODE).some(({ Id }) => Id === node.Id)) return
  throw new CommandError(
    'exists',
    `${machine} is already a host: it runs the node ${node.Name.slice(1)}`,
  )
}

/** Removes a running node that is shut out of its cluster, with its state. Service data stays. */
export const clearExcludedHost = async (
  docker: Docker,
  context: OperationContext,
): Promise<boolean> => {
  const node = await findHostNode(docker)
  if (!node?.State.Running) return false
  // A node that does not answer is about to be replaced, or fails the next step.
  const placement = await awaitCluster(createHostClient(docker, node.Id, context.signal)).catch(
    () => undefined,
  )
  if (placement?.excluded === undefined) return false
  context.err.line('that machine is shut out of the cluster, so it joins as a new host')
  await removeHost(docker, node, context)
  return true
}

/**
 * Drains a host and removes it from the cluster. Resolves to false if the machine is not a host.
 */
export const removeDeployedHost = async (
  remote: Docker,
  context: StreamingContext,
): Promise<boolean> => {
  const hostId = await drainAndRemoveHost(remote, context)
  if (hostId === undefined) return removeDeadHost(remote, undefined, context)
  const localHost = await findHost(context)
  const deadline = performance.now() + LEAVE_TIMEOUT_MS
  if (!localHost) return true
  for await (const snapshot of localHost.watch('/v1/hosts')) {
    const host = snapshot.hosts.find(({ id }) => id === hostId)
    if (host && isHostReporting(host) && performance.now() < deadline) continue
    if (host) await localHost.post(hostPath(hostId), { forget: true })
    break
  }
  return true
}
