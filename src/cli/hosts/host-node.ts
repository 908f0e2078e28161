import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { LABEL } from '../../runtime/labels.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { ensureHostNetwork } from '../../runtime/replicas/host-network.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { resolveEngineAddress } from '../engine/connect.ts'
import { isNode } from '../engine/nodes.ts'
import { ensureSerfnodeImage, SERFNODE_IMAGE } from '../image/base-image.ts'
import type { Progress } from '../output/progress.ts'
import { DEFAULT_DOCKER_SOCKET, findHostSocketPath } from '../run/host-path.ts'
import { createHostClient, type HostClient } from './host-client.ts'
import { replaceHostNode } from './replace-host-node.ts'

/** The name of the container that `up` starts, and of the volume with its state. */
export const HOST_NODE = HOST_VOLUME_SCOPE
export const HOST_VOLUME = `${HOST_NODE}:${STATE_DIR}`
export const HOST_ENV = ['SERFNODE_HOST=1', 'ROLE=host', 'NODE_NAME={host}']

/** Marks a node that `up` started, so that `down` may remove it. */
export const STARTED_BY_UP_LABEL = 'io.serfnode.by-up'

const isHostSetting = (variable: string): boolean =>
  /^SERFNODE_HOST=(1|true|yes|on)$/i.test(variable)

/** Inside a node: whether this is a host's node. */
export const isHostNode = (env: NodeJS.ProcessEnv): boolean =>
  isHostSetting(`SERFNODE_HOST=${env['SERFNODE_HOST']}`)

/** Whether the container is a host's node. */
export const runsServices = ({ Config }: ContainerInspect): boolean =>
  Config.Env.some(isHostSetting)

/** Finds the node that runs this engine's services, however it was started. */
export const findHostNode = async (
  docker: Pick<Docker, 'listContainers' | 'inspectContainer'>,
): Promise<ContainerInspect | undefined> => {
  const containers = await docker.listContainers({ all: true, labels: [LABEL.image] })
  const nodes = await Promise.all(
    containers.filter(isNode).map(({ Id }) => inspectIfExists(docker, Id)),
  )
  const hostNodes = nodes.filter((node) => node && runsServices(node))
  return hostNodes.find((node) => node?.State.Running) ?? hostNodes[0]
}

/** A client for this engine's host node; undefined if none is running. */
export const findHost = async (context: CommandContext): Promise<HostClient | undefined> => {
  const docker = await context.docker()
  const node = await findHostNode(docker)
  return node?.State.Running ? createHostClient(docker, node.Id, context.signal) : undefined
}

/** Like `findHost`, but throws CliError `no-node`. */
export const requireHost = async (context: CommandContext): Promise<HostClient> => {
  const host = await findHost(context)
  if (host) return host
  const stopped = await findHostNode(await context.docker())
  throw new CliError('no-node', 'no node runs services on this host', {
    hint: stopped
      ? `start it: docker start ${stopped.Name.slice(1)}`
      : 'start some with: serfnode up',
  })
}

/** Returns this engine's host node, after starting, creating or upgrading it as needed. */
export const ensureHostNode = async (
  docker: Docker,
  context: CommandContext,
  progress: Progress,
): Promise<ContainerInspect> => {
  const existing = await findHostNode(docker)
  if (
    existing?.Config.Labels[STARTED_BY_UP_LABEL] !== undefined &&
    (await isOutdated(docker, existing, context))
  ) {
    progress.update('upgrading the node of this host')
    const next = await createHostNode(docker, context, existing)
    await replaceHostNode(docker, { before: existing, next, name: HOST_NODE }, context.signal)
    return docker.inspectContainer(next)
  }
  if (existing?.State.Running) return existing
  const id = existing?.Id ?? (await createHostNode(docker, context))
  progress.update('starting the node of this host')
  // The node would create the network itself, but a second later.
  await Promise.all([docker.startContainer(id), ensureHostNetwork(docker)])
  return docker.inspectContainer(id)
}

/** Whether the node's image is no longer current: Serfnode was upgraded, or the image rebuilt. */
const isOutdated = async (
  docker: Docker,
  { Image }: ContainerInspect,
  context: CommandContext,
): Promise<boolean> => {
  await ensureSerfnodeImage(docker, context, 'current-version')
  const image = await docker.inspectImage(SERFNODE_IMAGE)
  return image !== undefined && image.Id !== Image
}

/** The variables that say which cluster to join, passed on from the caller's environment. */
const clusterEnv = (env: NodeJS.ProcessEnv): string[] =>
  ['SERFNODE_CLUSTER', 'PEER', 'SERF_IP'].flatMap((name) =>
    env[name] ? `${name}=${env[name]}` : [],
  )

const createHostNode = async (
  docker: Docker,
  context: CommandContext,
  oldNode?: ContainerInspect,
): Promise<string> => {
  const name = oldNode ? `${HOST_NODE}_new` : HOST_NODE
  // Remove what an interrupted replacement left behind.
  if (oldNode && oldNode.Name !== `/${name}`)
    await ignoreNotFound(docker.removeContainer(name, { force: true, volumes: true }))
  await ensureSerfnodeImage(docker, context, 'current-version')
  const address = await resolveEngineAddress(context)
  const body = {
    Image: SERFNODE_IMAGE,
    Env: oldNode?.Config.Env ?? [...HOST_ENV, ...clusterEnv(context.env)],
    Labels: { [STARTED_BY_UP_LABEL]: '1' },
    HostConfig: {
      Binds: [`${await findHostSocketPath(docker, address)}:${DEFAULT_DOCKER_SOCKET}`, HOST_VOLUME],
      RestartPolicy: { Name: 'unless-stopped' },
    },
  }
  try {
    return (await docker.createContainer(name, body)).Id
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
    // A concurrent `up` may have just created it.
    const other = await findHostNode(docker)
    if (other && !oldNode) return other.Id
    throw new CliError(
      'exists',
      `start the node of this host: another container is named ${name}`,
      {
        cause: error,
        hint: `rename or remove it: docker rename ${name} OTHER`,
      },
    )
  }
}
