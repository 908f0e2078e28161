import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { assertNoOutage, findHostNode, runsServices } from '../../connect/nodes/find-host.ts'
import { isNode, listNodes } from '../../connect/nodes/nodes.ts'
import { refuseOldNode } from '../../connect/nodes/refuse-old-hosts.ts'
import type {
  ContainerInspect,
  ContainerSummary,
  Docker,
  ImageInspect,
} from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists, NAME_RESERVATION } from '../../drivers/docker/inspect.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { VERSION } from '../../lib/version.ts'
import { HOST_NODE, LABEL } from '../../runtime/labels.ts'
import { ensureHostNetwork } from '../../runtime/replicas/host-network.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import {
  ensureSerfnodeImage,
  isSerfnodeImageOutdated,
  SERFNODE_IMAGE,
} from '../base-image/base-image.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'
import type { OperationContext } from '../context.ts'
import { listLeftovers } from '../replace-node/leftovers.ts'
import { nameTakenError } from '../replace-node/node-lock.ts'
import { recoverNode } from '../replace-node/recover-node.ts'
import { createNodeSession, UPGRADE_TIMEOUT_MS } from '../replace-node/session.ts'
import { findEngineAccess } from '../run-node/engine-access.ts'
import { assertRunsNodes } from '../run-node/security-modes.ts'
import { fetchNodeStatus } from '../run-node/watch-children.ts'
import { isUpgradeFor } from '../upgrade/plan-upgrade.ts'

export const HOST_VOLUME = `${HOST_NODE}:${STATE_DIR}`
export const HOST_ENV = ['SERFNODE_HOST=1', 'ROLE=host', 'NODE_NAME={host}']

export type ObservedHostNode = {
  container: ContainerInspect | undefined
  /** The engine's image `serfnode`, if it has a node. */
  tagged: ImageInspect | undefined
  /** Without a node: the engine has the volume of an earlier one. */
  hasState: boolean
  /** The node is stopped or half replaced, or a new one may find a cluster. */
  needsStart: boolean
  /** `up` has started the node, and Serfnode was upgraded or its image rebuilt since. */
  isUpgradeDue: boolean
}

/** Changes nothing. Takes one round trip if the node runs under its usual name, or if there is none. */
export const observeHostNode = async (
  docker: Docker,
  containers: readonly ContainerSummary[],
  context: OperationContext,
): Promise<ObservedHostNode> => {
  const nodes = containers.filter(isNode)
  const [named, tagged] = await Promise.all(
    nodes.length > 0
      ? [inspectIfExists(docker, HOST_NODE), docker.inspectImage(SERFNODE_IMAGE)]
      : [],
  )
  const isUsual = nodes.length === 0 || (named?.State.Running && runsServices(named))
  const container = isUsual ? named : await findHostNode(docker)
  refuseOldNode(container)
  if (!container) {
    const hasState = (await docker.listVolumes()).some(({ Name }) => Name === HOST_NODE)
    const needsStart =
      hasState ||
      Boolean(context.env['PEER']) ||
      containers.some(({ Labels }) => LABEL.image in Labels)
    return { container, tagged, hasState, needsStart, isUpgradeDue: false }
  }
  const needsStart = !container.State.Running || listLeftovers(nodes, HOST_NODE).length > 0
  if (!needsStart) {
    assertNoOutage(container)
    await warnOfIgnoredSerfIp(docker, container, context)
  }
  // Neither an older command nor an older image replaces it.
  const isUpgradeDue =
    LABEL.byUp in container.Config.Labels &&
    !isNewerVersion(buildIdentityOf(container).version, VERSION) &&
    ((await isSerfnodeImageOutdated(tagged)) ||
      (tagged !== undefined && isUpgradeFor(container, tagged)))
  return { container, tagged, hasState: false, needsStart, isUpgradeDue }
}

/** Returns this engine's host node, after recovering, starting or creating it as needed. */
export const ensureHostNode = async (
  docker: Docker,
  context: OperationContext,
  progress: Progress,
): Promise<ContainerInspect> => {
  const nodes = await listNodes(docker)
  const [leftover] = listLeftovers(nodes, HOST_NODE)
  if (leftover)
    await recoverNode(
      HOST_NODE,
      leftover,
      createNodeSession(docker, UPGRADE_TIMEOUT_MS, context, progress),
    )
  const node = nodes.length > 0 ? await findHostNode(docker) : undefined
  refuseOldNode(node)
  if (node?.State.Running) {
    assertNoOutage(node)
    await warnOfIgnoredSerfIp(docker, node, context)
    return node
  }
  if (node) await warnOfIgnoredSerfIp(docker, node, context)
  const { id, isOwn } = node ? { id: node.Id, isOwn: false } : await createHostNode(docker, context)
  progress.update('starting the node of this host')
  // The node would create the network itself, but a second later.
  await Promise.all([docker.startContainer(id), isOwn && ensureHostNetwork(docker)])
  return docker.inspectContainer(id)
}

/** SERF_IP is passed on only to a node that is being created. */
const warnOfIgnoredSerfIp = async (
  docker: Docker,
  node: ContainerInspect,
  context: OperationContext,
): Promise<void> => {
  const wanted = context.env['SERF_IP']
  if (!wanted) return
  const status = await fetchNodeStatus(docker, node.Id)
  if (status ? status.serf_ip === wanted : node.Config.Env.includes(`SERF_IP=${wanted}`)) return
  const command = `${commandPrefix(context)} host address ${status?.name ?? 'HOST'} ${wanted}`
  warn(context.err, `SERF_IP is ignored, because this host has a node already; run: ${command}`)
}

/** The variables that say which cluster to join, passed on from the caller's environment. */
const clusterEnv = (env: NodeJS.ProcessEnv): string[] =>
  ['SERFNODE_CLUSTER', 'PEER', 'SERF_IP'].flatMap((name) =>
    env[name] ? `${name}=${env[name]}` : [],
  )

const hostNodeConfig = async (
  docker: Docker,
  context: OperationContext,
): Promise<ContainerCreate> => {
  const engine = await docker.info()
  assertRunsNodes(engine)
  await ensureSerfnodeImage(docker, context, 'current-build')
  const address = await resolveEngineAddress(context)
  const target = { address, engine, image: SERFNODE_IMAGE }
  const { socketMount, securityOpt } = await findEngineAccess(docker, target, context.signal)
  return {
    Image: SERFNODE_IMAGE,
    Env: [...HOST_ENV, ...clusterEnv(context.env)],
    Labels: { [LABEL.byUp]: '1' },
    HostConfig: {
      // Below /var/run the container may be created twice, and its name would be no lock meanwhile.
      Binds: [socketMount.replace(':/var/run/', ':/run/'), HOST_VOLUME],
      ...(securityOpt && { SecurityOpt: securityOpt }),
      RestartPolicy: { Name: 'unless-stopped' },
    },
  }
}

/** The name is the lock between concurrent commands. `isOwn` is false for those that came later. */
const createHostNode = async (
  docker: Docker,
  context: OperationContext,
): Promise<{ id: string; isOwn: boolean }> => {
  const { signal } = context
  const config = await hostNodeConfig(docker, context)
  const attempt = async () => {
    signal.throwIfAborted()
    try {
      return { id: (await docker.createContainer(HOST_NODE, config)).Id, isOwn: true }
    } catch (error) {
      if (!isDockerError(error, 'conflict')) throw error
      const other = await inspectIfExists(docker, HOST_NODE)
      if (other && !runsServices(other)) throw hostNameTaken()
      return other && { id: other.Id, isOwn: false }
    }
  }
  const node = await pollUntil(attempt, NAME_RESERVATION)
  if (!node) throw hostNameTaken()
  return node
}

const hostNameTaken = () => nameTakenError('start the node of this host', HOST_NODE)

/** For what may come before the first `up`. */
export const findOrStartHost = async (context: OperationContext): Promise<HostClient> => {
  const [docker, progress] = [await context.docker(), createProgress(context.err)]
  const node = await ensureHostNode(docker, context, progress).finally(progress.done)
  return createHostClient(docker, node.Id, context.signal)
}
