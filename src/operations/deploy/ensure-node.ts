import { createHash } from 'node:crypto'
import { secretHistory } from '../../cluster/secret/replace/secret-state.ts'
import { readNodeSecret } from '../../connect/nodes/node-secret.ts'
import { listNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings } from '../../spec/types.ts'
import { TOKEN_FILE } from '../replace-node/inherit.ts'
import { findBackups } from '../replace-node/leftovers.ts'
import { withRecoveredNode } from '../replace-node/recover-node.ts'
import { runSuccessor } from '../replace-node/run-successor.ts'
import type { NodeSession } from '../replace-node/session.ts'
import type { NodeRunSpec } from '../run-node/docker-run-line.ts'
import type { ClusterToJoin } from './cluster-token.ts'

type NodeDeployment = {
  node: NodeRunSpec & { name: string }
  /** For a new container. They are not part of the hash. */
  files?: NodeRunSpec['files']
  settings: Settings
  /** The fingerprints of the node's image and its children's images. */
  images: readonly string[]
  cluster: ClusterToJoin
}

/**
 * Finds the node that `deploy` created under this name. Throws CommandError `exists` if the name
 * belongs to another container.
 */
export const findDeployedNode = async (
  docker: Docker,
  name: string,
): Promise<ContainerInspect | undefined> => {
  const container = await inspectIfExists(docker, name)
  if (container && container.Config.Labels[LABEL.deployed] === undefined) {
    throw new CommandError(
      'exists',
      `the container ${name} exists there and was not created by deploy`,
      {
        hint: 'choose another --name, or remove that container first',
      },
    )
  }
  return container
}

/** The ids of the backups that a killed `deploy` has left, and then that of the node itself. */
export const listDeployedVersions = async (docker: Docker, name: string): Promise<string[]> => {
  const [node, nodes] = await Promise.all([findDeployedNode(docker, name), listNodes(docker)])
  const backups = findBackups(nodes, name).filter(({ Labels }) => LABEL.deployed in Labels)
  return [...backups, node].flatMap((version) => version?.Id ?? [])
}

/**
 * Stored in a label, so changing what is hashed redeploys every node. It covers the cluster's id
 * rather than the token, whose seeds and key epoch change over time.
 */
export const hashDeployment = ({ node, images, cluster }: NodeDeployment): string =>
  createHash('sha256')
    .update(JSON.stringify([node, images, cluster.id ?? null]))
    .digest('hex')
    .slice(0, 16)

/** Whether the node was deployed like this, possibly before an upgrade, or before its cluster's secret was replaced. */
export const isDeployedAs = async (
  docker: Pick<Docker, 'readText'>,
  { Id, Config }: ContainerInspect,
  deployment: NodeDeployment,
): Promise<boolean> => {
  const { cluster } = deployment
  const { [LABEL.upgradedFrom]: from, [LABEL.upgradedTo]: to } = Config.Labels
  if (to !== undefined && to !== deployment.images[0]) return false
  const images = from === undefined ? deployment.images : [from, ...deployment.images.slice(1)]
  const matches = (id: string | undefined): boolean =>
    Config.Labels[LABEL.deployed] ===
    hashDeployment({ ...deployment, images, cluster: { ...cluster, id } })
  if (matches(cluster.id)) return true
  // A node whose secret cannot be read is replaced, and so gets the token again.
  const saved = await readNodeSecret(docker, Id).catch(() => undefined)
  const ids = saved ? secretHistory(saved) : []
  // The node that founded the cluster was deployed before that had an id.
  return ids.some((id) => id === cluster.id) && [undefined, ...ids].some(matches)
}

/** Starts an existing node if it is stopped, and resolves to its address. */
export const startExisting = async (
  id: string,
  name: string,
  { docker, timeoutMs }: NodeSession,
): Promise<string> => {
  await docker.startContainer(id)
  const { exitCode, stdout, stderr } = await docker.exec(id, { cmd: ['/me'], timeoutMs })
  if (exitCode === 0) return stdout.trim()
  throw new CommandError(
    'failed',
    `node ${name} is running there but is not up: ${stderr.trim()}`,
    {
      hint: `see why with: serfnode --host ssh://USER@HOST logs ${name}`,
    },
  )
}

/**
 * Makes the deployment run, replacing an older node of that name, and resolves to its `ip:port`. A
 * node that already matches is left alone.
 */
export const ensureNode = async (
  deployment: NodeDeployment,
  session: NodeSession,
): Promise<string> => {
  // Refuse before the recovery, which would take a user's node for a successor.
  await findDeployedNode(session.docker, deployment.node.name)
  return withRecoveredNode(deployment.node, session, async () => {
    const { node, files = [], settings, cluster } = deployment
    const old = await findDeployedNode(session.docker, node.name)
    if (old && (await isDeployedAs(session.docker, old, deployment)))
      return startExisting(old.Id, node.name, session)
    const token = { name: TOKEN_FILE, content: `${cluster.token}\n`, mode: 0o400 }
    const labels = [...node.labels, `${LABEL.deployed}=${hashDeployment(deployment)}`]
    const labelled = { ...node, labels, files: cluster.token ? [token, ...files] : files }
    return (await runSuccessor({ node: labelled, settings, old }, session)).address
  })
}
