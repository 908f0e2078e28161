import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { findOwnedVolumes } from '../../runtime/volumes/owned-volumes.ts'
import type { Settings } from '../../spec/types.ts'
import type { EngineNode } from '../engine/nodes.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'
import { requestToken } from './cluster-token.ts'

/**
 * Gives the node the name of the one that it replaces, since programs on other nodes may know it by that. A name
 * that somebody chose for it stays.
 */
export const inheritName = <Node extends Pick<NodeRunSpec, 'env'>>(
  node: Node,
  {
    settings,
    old,
  }: { settings: Pick<Settings, 'node_name' | 'role'>; old: EngineNode | undefined },
): Node => {
  const { name, role } = old?.boot ?? {}
  const isOther = name === undefined || role !== settings.role
  if (isOther || settings.node_name !== undefined) return node
  return { ...node, env: [...node.env, `NODE_NAME=${name}`] }
}

/** Where a node finds its token without being told; only root can read it there. */
export const TOKEN_FILE = 'run/secrets/serfnode_token'

/**
 * The node with the token of the one that it replaces, unless it is to join another cluster. Its secret
 * alone would be found on the engine, but not where the members on other hosts are.
 */
export const inheritToken = async <Node extends Pick<NodeRunSpec, 'files' | 'env' | 'volumes'>>(
  docker: Docker,
  node: Node,
  { settings, old }: { settings: Settings; old: EngineNode | undefined },
): Promise<Node> => {
  const isGiven = node.files?.some(({ name }) => name === TOKEN_FILE) ?? false
  // What is mounted, or whose folder is, cannot be written.
  const isMounted = node.volumes.some((volume) =>
    `/${TOKEN_FILE}/`.startsWith(`${volume.split(':')[1]}/`),
  )
  const isNamed = node.env.some((entry) => /^(PEER|SERFNODE_TOKEN(_FILE)?)=/.test(entry))
  const isSame = old?.boot?.cluster === settings.cluster
  if (isGiven || isMounted || isNamed || !old || !isSame) return node
  const ran = await requestToken(docker, old.containerId).catch((error: unknown) => {
    // It does not run: then the engine's other nodes are asked, as for any new one.
    if (!isDockerError(error)) throw error
  })
  const token = ran?.exitCode === 0 ? ran.stdout.trim() : ''
  if (token === '') return node
  const file = { name: TOKEN_FILE, content: `${token}\n`, mode: 0o400 }
  return { ...node, files: [...(node.files ?? []), file] }
}

/**
 * The node with the anonymous volumes that the container of its predecessor has from nobody else, unless
 * something else is mounted in their places.
 */
export const inheritAnonymousVolumes = <Node extends Pick<NodeRunSpec, 'volumes' | 'labels'>>(
  node: Node,
  old: Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'>,
): Node => {
  const taken = new Set(node.volumes.flatMap((volume) => volume.split(':')[1] ?? []))
  const own = findOwnedVolumes(old).filter(({ target }) => !taken.has(target))
  if (own.length === 0) return node
  const places = new Set(own.map(({ target }) => target))
  return {
    ...node,
    volumes: [
      ...node.volumes.filter((volume) => !places.has(volume)),
      ...own.map(({ name, target }) => `${name}:${target}`),
    ],
    // By which the next one knows that nobody has asked for them by name.
    labels: [...node.labels, `${LABEL.inherited}=${own.map(({ name }) => name).join(',')}`],
  }
}
