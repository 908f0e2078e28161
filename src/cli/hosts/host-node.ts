import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { resolveEngine } from '../../drivers/docker/endpoint/resolve.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { LABEL } from '../../runtime/labels.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { ensureHostNetwork } from '../../runtime/replicas/host-network.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { defaultSocketPath } from '../engine/choice.ts'
import { isNode } from '../engine/nodes.ts'
import { ensureSerfnodeImage, SERFNODE_IMAGE } from '../image/base-image.ts'
import type { Progress } from '../output/progress.ts'
import { DEFAULT_DOCKER_SOCKET, findHostSocketPath } from '../run/host-path.ts'
import { createHostClient, type HostClient } from './host-client.ts'
import { replaceHostNode } from './replace-host-node.ts'

/** The container that `up` starts, and the volume with what it keeps. */
export const HOST_NODE = HOST_VOLUME_SCOPE
export const HOST_VOLUME = `${HOST_NODE}:${STATE_DIR}`
export const HOST_ENV = ['SERFNODE_HOST=1', 'ROLE=host', 'NODE_NAME={host}']

/** On the node that `up` has started, which `down` removes again. */
export const STARTED_BY_UP_LABEL = 'io.serfnode.by-up'

const isHostSetting = (variable: string): boolean =>
  /^SERFNODE_HOST=(1|true|yes|on)$/i.test(variable)

/** Inside a node: whether it is that of a host. */
export const isHostNode = (env: NodeJS.ProcessEnv): boolean =>
  isHostSetting(`SERFNODE_HOST=${env['SERFNODE_HOST']}`)

/** Whether a node's container is that of a host. */
export const runsServices = ({ Config }: ContainerInspect): boolean =>
  Config.Env.some(isHostSetting)

/** The node of this engine that runs its services, whoever has started it. */
export const findHostNode = async (docker: Docker): Promise<ContainerInspect | undefined> => {
  const all = await docker.listContainers({ all: true, labels: [LABEL.image] })
  const nodes = await Promise.all(all.filter(isNode).map(({ Id }) => inspectIfExists(docker, Id)))
  const found = nodes.filter((one) => one && runsServices(one))
  return found.find((one) => one?.State.Running) ?? found[0]
}

/** The same, to be asked; undefined if it does not run. */
export const findHost = async (context: CommandContext): Promise<HostClient | undefined> => {
  const docker = await context.docker()
  const found = await findHostNode(docker)
  return found?.State.Running ? createHostClient(docker, found.Id, context.signal) : undefined
}

/** The same; throws CliError `no-node` if it does not run. */
export const requireHost = async (context: CommandContext): Promise<HostClient> => {
  const host = await findHost(context)
  if (host) return host
  const found = await findHostNode(await context.docker())
  throw new CliError('no-node', 'no node runs services on this host', {
    hint: found ? `start it: docker start ${found.Name.slice(1)}` : 'start some with: serfnode up',
  })
}

/** The same, which is started if it does not run, made if there is none, and replaced if it is an old one. */
export const ensureHostNode = async (
  docker: Docker,
  context: CommandContext,
  progress: Progress,
): Promise<ContainerInspect> => {
  const found = await findHostNode(docker)
  if (
    found?.Config.Labels[STARTED_BY_UP_LABEL] !== undefined &&
    (await isOutdated(docker, found, context))
  ) {
    progress.update('replacing the node of this host by the new version')
    const next = await createHostNode(docker, context, found)
    await replaceHostNode(docker, { before: found, next, name: HOST_NODE }, context.signal)
    return docker.inspectContainer(next)
  }
  if (found?.State.Running) return found
  const id = found?.Id ?? (await createHostNode(docker, context))
  progress.update('starting the node of this host')
  // The node would make the network, too, a second later.
  await Promise.all([docker.startContainer(id), ensureHostNetwork(docker)])
  return docker.inspectContainer(id)
}

/** Whether another version was installed since, or the image was made anew. */
const isOutdated = async (
  docker: Docker,
  { Image }: ContainerInspect,
  context: CommandContext,
): Promise<boolean> => {
  await ensureSerfnodeImage(docker, context, 'of this version')
  const image = await docker.inspectImage(SERFNODE_IMAGE)
  return image !== undefined && image.Id !== Image
}

/** Which cluster it belongs to, as for any node. */
const given = (env: NodeJS.ProcessEnv): string[] =>
  ['SERFNODE_CLUSTER', 'PEER', 'SERF_IP'].flatMap((name) =>
    env[name] ? `${name}=${env[name]}` : [],
  )

const createHostNode = async (
  docker: Docker,
  context: CommandContext,
  before?: ContainerInspect,
): Promise<string> => {
  const name = before ? `${HOST_NODE}_new` : HOST_NODE
  // What a replacement that was interrupted has left.
  if (before && before.Name !== `/${name}`)
    await ignoreNotFound(docker.removeContainer(name, { force: true, volumes: true }))
  await ensureSerfnodeImage(docker, context, 'of this version')
  const { address } = await resolveEngine(context.engine, context.env, () =>
    defaultSocketPath(context.env),
  )
  const body = {
    Image: SERFNODE_IMAGE,
    Env: before?.Config.Env ?? [...HOST_ENV, ...given(context.env)],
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
    // Another `up` makes it at the same moment.
    const other = await findHostNode(docker)
    if (other && !before) return other.Id
    throw new CliError(
      'exists',
      `start the node of this host: another container is called ${name}`,
      {
        cause: error,
        hint: `rename or remove it: docker rename ${name} OTHER`,
      },
    )
  }
}
