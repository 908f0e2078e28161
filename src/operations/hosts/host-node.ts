import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { findHostNode, runsServices } from '../../connect/nodes/find-host.ts'
import type { ContainerInspect, Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pause } from '../../lib/time.ts'
import { VERSION } from '../../lib/version.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { ensureHostNetwork } from '../../runtime/replicas/host-network.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { ensureSerfnodeImage, SERFNODE_IMAGE } from '../base-image/base-image.ts'
import { buildIdentityOf, isNewerVersion } from '../base-image/build-identity.ts'
import type { OperationContext } from '../context.ts'
import { replaceHostNode } from '../replace-node/take-over.ts'
import { findEngineAccess } from '../run-node/engine-access.ts'
import { assertRunsNodes } from '../run-node/security-modes.ts'

/** The name of the container that `up` starts, and of the volume with its state. */
export const HOST_NODE = HOST_VOLUME_SCOPE
export const HOST_VOLUME = `${HOST_NODE}:${STATE_DIR}`
export const HOST_ENV = ['SERFNODE_HOST=1', 'ROLE=host', 'NODE_NAME={host}']

/** Marks a node that `up` started, so that `down` may remove it. */
export const STARTED_BY_UP_LABEL = 'io.serfnode.by-up'

/** Returns this engine's host node, after starting, creating or upgrading it as needed. */
export const ensureHostNode = async (
  docker: Docker,
  context: OperationContext,
  progress: Progress,
): Promise<ContainerInspect> => {
  const existing = await findHostNode(docker)
  if (existing && (await isOutdated(docker, existing, context))) {
    progress.update('upgrading the node of this host')
    return upgradeHostNode(docker, existing, context)
  }
  if (existing?.State.Running) return existing
  const { id, isOwn } = existing
    ? { id: existing.Id, isOwn: false }
    : await createHostNode(docker, HOST_NODE, [...HOST_ENV, ...clusterEnv(context.env)], context)
  progress.update('starting the node of this host')
  // The node would create the network itself, but a second later.
  await Promise.all([docker.startContainer(id), isOwn && ensureHostNetwork(docker)])
  return docker.inspectContainer(id)
}

const upgradeHostNode = async (
  docker: Docker,
  before: ContainerInspect,
  context: OperationContext,
): Promise<ContainerInspect> => {
  const name = `${HOST_NODE}_new`
  for (;;) {
    const { id, isOwn } = await createHostNode(docker, name, before.Config.Env, context)
    if (isOwn) {
      await replaceHostNode(docker, { before, next: id, name: HOST_NODE }, context.signal)
      return docker.inspectContainer(id)
    }
    const upgraded = await awaitUpgrade(docker, id, context.signal)
    if (upgraded) return upgraded
    // An interrupted upgrade has left it behind.
    if (id === before.Id) await docker.renameContainer(id, `${HOST_NODE}_old`)
    else await ignoreNotFound(docker.removeContainer(id, { force: true, volumes: true }))
  }
}

/** An upgrade that takes longer was interrupted. */
const MAX_UPGRADE_MS = 45_000
/** The engine reserves the name of a container a moment before it shows the container. */
const MAX_CREATE_MS = 30_000
const POLL_MS = 100

/** Waits until a concurrent command has made the container `id` the host's node. */
const awaitUpgrade = async (
  docker: Docker,
  id: string,
  signal: AbortSignal,
): Promise<ContainerInspect | undefined> => {
  const deadline = performance.now() + MAX_UPGRADE_MS
  for (; performance.now() < deadline; await pause(POLL_MS, signal)) {
    signal.throwIfAborted()
    const node = await inspectIfExists(docker, id)
    if (!node || node.Name === `/${HOST_NODE}`) return node
    if (Date.now() - Date.parse(node.Created) > MAX_UPGRADE_MS) break
  }
  return undefined
}

/**
 * Whether `up` started the node, and since then Serfnode was upgraded or its image rebuilt. Neither
 * an older command nor an older image replaces it.
 */
const isOutdated = async (
  docker: Docker,
  node: ContainerInspect,
  context: OperationContext,
): Promise<boolean> => {
  if (node.Config.Labels[STARTED_BY_UP_LABEL] === undefined) return false
  const { version } = buildIdentityOf(node)
  if (isNewerVersion(version, VERSION)) {
    warn(
      context.err,
      printable(
        `this command is Serfnode ${VERSION}, and the host stays at ${version}; upgrade the command`,
      ),
    )
    return false
  }
  await ensureSerfnodeImage(docker, context, 'current-build')
  const image = await docker.inspectImage(SERFNODE_IMAGE)
  return image !== undefined && isUpgradeFor(node, image)
}

/** The image may still be older than the node: the command inside an image cannot rebuild it. */
export const isUpgradeFor = (node: ContainerInspect, image: ImageInspect): boolean =>
  image.Id !== node.Image &&
  !isNewerVersion(buildIdentityOf(node).version, buildIdentityOf(image).version)

/** The variables that say which cluster to join, passed on from the caller's environment. */
const clusterEnv = (env: NodeJS.ProcessEnv): string[] =>
  ['SERFNODE_CLUSTER', 'PEER', 'SERF_IP'].flatMap((name) =>
    env[name] ? `${name}=${env[name]}` : [],
  )

/** The name is the lock between concurrent commands. `isOwn` is false for those that came later. */
const createHostNode = async (
  docker: Docker,
  name: string,
  env: readonly string[],
  context: OperationContext,
): Promise<{ id: string; isOwn: boolean }> => {
  const engine = await docker.info()
  assertRunsNodes(engine)
  await ensureSerfnodeImage(docker, context, 'current-build')
  const address = await resolveEngineAddress(context)
  const target = { address, engine, image: SERFNODE_IMAGE }
  const { socketMount, securityOpt } = await findEngineAccess(docker, target, context.signal)
  const body = {
    Image: SERFNODE_IMAGE,
    Env: [...env],
    Labels: { [STARTED_BY_UP_LABEL]: '1' },
    HostConfig: {
      Binds: [socketMount, HOST_VOLUME],
      ...(securityOpt && { SecurityOpt: securityOpt }),
      RestartPolicy: { Name: 'unless-stopped' },
    },
  }
  const deadline = performance.now() + MAX_CREATE_MS
  for (; ; await pause(POLL_MS, context.signal)) {
    context.signal.throwIfAborted()
    try {
      return { id: (await docker.createContainer(name, body)).Id, isOwn: true }
    } catch (cause) {
      if (!isDockerError(cause, 'conflict')) throw cause
      const other = await inspectIfExists(docker, name)
      if (other && runsServices(other)) return { id: other.Id, isOwn: false }
      if (other || performance.now() > deadline) throw nameTaken(name, cause)
    }
  }
}

const nameTaken = (name: string, cause: unknown): CommandError =>
  new CommandError('exists', `start the node of this host: another container is named ${name}`, {
    cause,
    hint: `rename or remove it: docker rename ${name} OTHER`,
  })

/** For what may come before the first `up`. */
export const startHost = async (context: OperationContext): Promise<HostClient> => {
  const [docker, progress] = [await context.docker(), createProgress(context.err)]
  const node = await ensureHostNode(docker, context, progress).finally(progress.done)
  return createHostClient(docker, node.Id, context.signal)
}
