import { createHash } from 'node:crypto'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings } from '../../spec/types.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'
import { recoverBackup } from './backup-node.ts'
import type { ClusterToJoin } from './cluster-token.ts'
import { TOKEN_FILE } from './inherit.ts'
import { type DeploySession, replaceNode } from './replace-node.ts'

export type NodeDeployment = {
  node: NodeRunSpec & { name: string }
  settings: Settings
  /** What tells its image and those of its children from others. */
  images: readonly string[]
  member: ClusterToJoin
  timeoutMs: number
}

/**
 * The node that `deploy` put there under this name, brought back should a run that was cut off have set
 * it aside. Throws `exists` when it is somebody else's.
 */
export const findDeployedNode = async (
  docker: Docker,
  name: string,
): Promise<ContainerInspect | undefined> => {
  const found = await inspectIfExists(docker, name)
  if (found && found.Config.Labels[LABEL.deployed] === undefined) {
    throw new CliError(
      'exists',
      `the container ${name} exists there and was not created by deploy`,
      {
        hint: 'choose another --name, or remove that container first',
      },
    )
  }
  return recoverBackup(docker, name, found)
}

/** Seeds and epoch of a token change from day to day and do not count. */
const hashOf = ({ node, images, member }: NodeDeployment): string =>
  createHash('sha256')
    .update(JSON.stringify([node, images, member.id ?? null]))
    .digest('hex')
    .slice(0, 16)

/** The address of the node that is there already; a stopped node is started. */
const addressOf = async (
  docker: Docker,
  { node: { name }, timeoutMs }: NodeDeployment,
  id: string,
): Promise<string> => {
  await docker.startContainer(id)
  const { exitCode, stdout, stderr } = await docker.exec(id, { cmd: ['/me'], timeoutMs })
  if (exitCode === 0) return stdout.trim()
  throw new CliError('failed', `node ${name} runs there but is not up: ${stderr.trim()}`, {
    hint: `see why with: serfnode --host ssh://USER@HOST logs ${name}`,
  })
}

/**
 * Has the node run there as it is wanted, in place of an older one, and resolves to its `ip:port`. One
 * that is so already is left as it is.
 */
export const ensureNode = async (
  docker: Docker,
  wanted: NodeDeployment,
  work: DeploySession,
  context: Pick<CommandContext, 'err' | 'signal'>,
): Promise<string> => {
  const { node, settings, member, timeoutMs } = wanted
  const before = await findDeployedNode(docker, node.name)
  if (before?.Config.Labels[LABEL.deployed] === hashOf(wanted)) {
    return addressOf(docker, wanted, before.Id)
  }
  const token = { name: TOKEN_FILE, content: `${member.token}\n`, mode: 0o400 }
  const labels = [...node.labels, `${LABEL.deployed}=${hashOf(wanted)}`]
  const given = { ...node, labels, files: member.token ? [token] : [] }
  const place = { node: given, settings, timeoutMs, before: before?.Id }
  return (await replaceNode(docker, place, work, context)).address
}
