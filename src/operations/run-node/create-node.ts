import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate, PortMap } from '../../drivers/docker/container-types.ts'
import { parsePortConflict } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { NodeRunSpec } from './docker-run-line.ts'

/** `-v` without a colon is an anonymous volume. */
const isBind = (volume: string): boolean => volume.includes(':')

export const toContainerCreate = (node: NodeRunSpec): ContainerCreate => {
  const bindings: PortMap = {}
  for (const { port, binding } of node.publish) {
    bindings[port] = [...(bindings[port] ?? []), binding]
  }
  const binds = [
    ...node.volumes.filter(isBind),
    ...(node.yaml === undefined ? [] : [`${node.yaml}:/serfnode.yml:ro`]),
  ]
  const anonymous = node.volumes.filter((volume) => !isBind(volume))
  const toKeySet = (keys: string[]) => Object.fromEntries(keys.map((key) => [key, {}]))
  return {
    Image: node.image,
    Env: node.env,
    Labels: Object.fromEntries(node.labels.map(splitLabel)),
    ExposedPorts: toKeySet(Object.keys(bindings)),
    ...(anonymous.length > 0 && { Volumes: toKeySet(anonymous) }),
    HostConfig: {
      NetworkMode: node.network ?? 'default',
      Binds: binds,
      ...(node.privileged && { Privileged: true }),
      ...(node.securityOpt && { SecurityOpt: node.securityOpt }),
      PortBindings: bindings,
      RestartPolicy: parseRestartPolicy(node.restart),
    },
  }
}

const splitLabel = (text: string): [string, string] => {
  const equals = text.indexOf('=')
  return equals < 0 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)]
}

const parseRestartPolicy = (text: string): { Name: string; MaximumRetryCount: number } => {
  const [name = 'no', count = '0'] = text.split(':')
  return { Name: name, MaximumRetryCount: Number(count) }
}

/**
 * Creates and starts the node's container, and removes it again if it does not start. Resolves to
 * its id, or to the host port that was already taken.
 */
export const createNode = async (
  docker: Docker,
  node: NodeRunSpec,
): Promise<{ id: string } | { taken: number | undefined; message: string }> => {
  const { Id } = await docker
    .createContainer(node.name ?? '', toContainerCreate(node))
    .catch((cause: unknown) => {
      if (!isDockerError(cause, 'conflict')) throw cause
      throw new CommandError(
        'exists',
        `start the node: a container named ${node.name} already exists`,
        {
          hint: [
            {
              text: 'choose another --name; or stop it and take its place with --replace, or remove it',
              command: `serfnode rm ${node.name}`,
            },
          ],
        },
      )
    })
  try {
    if (node.files) await docker.writeFiles(Id, '/', node.files)
    await docker.startContainer(Id)
    return { id: Id }
  } catch (error) {
    await docker.removeContainer(Id, { force: true, volumes: true })
    const conflict = parsePortConflict(error)
    if (!conflict) throw error
    return { taken: conflict.port, message: conflict.message }
  }
}
