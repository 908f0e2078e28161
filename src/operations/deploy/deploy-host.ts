import { OPEN_TO_HOSTS_FILE } from '../../cluster/secret/secret-file.ts'
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { findHost, findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { findNodes, listNodes } from '../../connect/nodes/nodes.ts'
import { isOldNode, refuseOldHosts } from '../../connect/nodes/refuse-old-hosts.ts'
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import {
  ADDRESS_CHOICE_FILE,
  formatAddressChoice,
} from '../../network/advertise/host-address/address-files.ts'
import { HOST_NODE } from '../../runtime/labels.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import type { NewHostFacts } from '../hosts/address/candidates.ts'
import { nameHostInUse } from '../hosts/address/trial.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { hostPath } from '../hosts/follow-moves.ts'
import { HOST_ENV, HOST_VOLUME } from '../hosts/host-node.ts'
import { drainAndRemoveHost, removeDeadHost, removeHost } from '../hosts/remove-host.ts'
import { listLeftovers } from '../replace-node/leftovers.ts'
import { GOSSIP_PORT } from '../run-node/gossip-port.ts'
import { assertRunsRemoteNodes } from '../run-node/security-modes.ts'
import { awaitJoined } from './await-joined.ts'
import { checkInbound } from './check-inbound.ts'
import { chooseAddresses } from './choose-addresses.ts'
import { findClusterToJoin, requestToken } from './cluster-token.ts'
import { type DeployNodeOptions, deploy } from './deploy.ts'
import { type EarlyChecks, planHostImage, sendImage } from './host-image.ts'
import { checkLogin } from './login-facts.ts'
import { withUndoLog } from './undo-log.ts'

const LEAVE_TIMEOUT_MS = 60_000

/**
 * Adds another machine as a host that runs this cluster's services. Resolves to its node's
 * `ip:port`.
 */
export const deployHost = async (
  target: Parameters<typeof deploy>[0],
  options: DeployNodeOptions,
  context: OperationContext,
  checked?: EarlyChecks & Pick<NewHostFacts, 'companions'>,
): Promise<string> => {
  const local = await context.docker()
  const hasExplicitCluster = options.peer !== undefined || options.tokenFile !== undefined
  const localHost = hasExplicitCluster ? undefined : await requireHost(context)
  if (localHost) assertRunsRemoteNodes(await local.info())
  assertRunsRemoteNodes(await target.docker.info())
  // Only once, because the token file may be a pipe.
  const joins = localHost ? undefined : await findClusterToJoin(local, options)
  const login = checked?.login ?? (await checkLogin(target.host, context.signal))
  const machine = { ...target, login }
  const running = await findHostNode(target.docker)
  if (running?.State.Running && isOldNode(running)) refuseOldHosts([{ name: target.host.at }])
  const provideImage = await planHostImage(machine, context)
  await clearExcludedHost(target.docker, context)
  await assertNoOtherHostNode(target.docker, target.host.at)
  const old = await findHostNode(target.docker)
  // A killed command may have left a node that has never run.
  const isNew = old === undefined || old.State.Status === 'created'
  const isAddressOpen = localHost && isNew && triesAddresses(options)
  if (isAddressOpen && !checked?.hasTriedInbound) await checkInbound(target.host, login, context)
  const imageEngine = await provideImage()
  const progress = createProgress(context.err)
  const address = await withUndoLog(target.host.at, { ...context, progress }, async (undo) => {
    const files: FileToWrite[] = [{ name: OPEN_TO_HOSTS_FILE.slice(1), content: '', mode: 0o600 }]
    if (isAddressOpen) {
      // The trial runs in containers of this image.
      await sendImage(
        { local: imageEngine, name: SERFNODE_IMAGE, progress, undo },
        machine,
        context,
      )
      const choice = await chooseAddresses({
        client: localHost,
        target,
        login,
        clientName: await nameHostInUse(context),
        companions: checked?.companions,
        progress,
        err: context.err,
        prefix: commandPrefix(context),
      })
      const content = formatAddressChoice(choice)
      files.push({ name: ADDRESS_CHOICE_FILE.slice(1), content, mode: 0o600 })
    }
    const nodeOptions = {
      ...toHostDeployment(options),
      ...(localHost && (await readCluster(localHost, options, progress))),
      imageEngine,
      files,
      ...(joins && { joins }),
      isRelayed: await isRelayed(old, options, localHost),
    }
    const deployed = await deploy(target, local, nodeOptions, context)
    // The new node may have found the state of a removed host in its volume.
    const wasExcluded = await clearExcludedHost(target.docker, context)
    return wasExcluded ? deploy(target, local, nodeOptions, context) : deployed
  })
  const added = createHostClient(target.docker, HOST_NODE, context.signal)
  // The machine may be the host in use, whose node has just been replaced.
  const current = localHost && (localHost.id === old?.Id ? await requireHost(context) : localHost)
  await awaitJoined({ added, localHost: current, joins }, context)
  return address
}

export const toHostDeployment = (options: DeployNodeOptions): DeployNodeOptions => ({
  name: HOST_NODE,
  ...options,
  image: SERFNODE_IMAGE,
  env: [...HOST_ENV, ...(options.env ?? [])],
  volume: [HOST_VOLUME, ...(options.volume ?? [])],
})

/** The trial needs a host here. With one of these variables the user has said how the node is reached. */
export const triesAddresses = ({
  peer,
  tokenFile,
  env = [],
}: Pick<DeployNodeOptions, 'peer' | 'tokenFile' | 'env'>): boolean =>
  (peer ?? tokenFile) === undefined &&
  !env.some((entry) => /^(SERF_IP|IP|SERF_PORT|SERFNODE_REACH)(=|$)/.test(entry))

const readCluster = async (
  { docker, id }: HostClient,
  options: Pick<DeployNodeOptions, 'cluster'>,
  progress: Progress,
): Promise<{ peer: string; cluster?: string }> => {
  progress.update('getting the token of this cluster')
  const peer = (await requestToken(docker, id)).stdout.trim()
  progress.done()
  if (peer === '')
    throw new CommandError('failed', 'the node of this host has no token', {
      hint: [{ text: 'see why with', command: 'serfnode token' }],
    })
  const own = (await findNodes(docker)).find(({ containerId }) => containerId === id)
  const cluster = options.cluster ?? own?.boot?.cluster
  return { peer, ...(cluster && { cluster }) }
}

/**
 * A relay can bind the cluster's ports to an address. A node that publishes them itself goes on doing
 * so until that is wanted, since the relay needs Docker's `icc`.
 */
const isRelayed = async (
  old: ContainerInspect | undefined,
  { env = [] }: DeployNodeOptions,
  localHost: HostClient | undefined,
): Promise<boolean> => {
  const gossip = old?.Config.Env.map((entry) => /^SERF_PORT=(\d+)$/.exec(entry)?.[1]).find(Boolean)
  if (!old?.HostConfig.PortBindings?.[`${gossip ?? GOSSIP_PORT}/udp`]) return true
  // A node that cannot tell the shared settings counts as having none.
  const shared = await localHost?.get('/v1/settings').catch(() => undefined)
  return (
    shared?.settings.cluster_bind === 'address' || env.includes('SERFNODE_CLUSTER_BIND=address')
  )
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
