import type { Settings } from '../../config/types.ts'
import type { Docker } from '../../docker/client.ts'
import { isDockerError } from '../../docker/errors.ts'
import type { EngineNode } from '../nodes.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'
import { requestToken } from './cluster-token.ts'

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
