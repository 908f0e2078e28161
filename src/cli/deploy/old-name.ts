import type { Settings } from '../../config/types.ts'
import type { EngineNode } from '../nodes.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'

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
