import type { LabNode } from './nodes.ts'

const IDENTITY_FORMAT = '{{.Name}} {{.Id}} {{.State.StartedAt}} {{.RestartCount}}'
const PIDS = 'for s in agent serf; do s6-svstat -o pid /run/service/$s; done'

/**
 * A string that changes when a node, its agent, its Serf or one of its children is restarted. `children` are
 * the names in serfnode.yml.
 */
const nodeFingerprint = async (node: LabNode, children: readonly string[]): Promise<string> => {
  const containers = children.map((child) => `${child}_app_${node.container}`)
  const [identities, pids] = await Promise.all([
    node.host.docker('inspect', '-f', IDENTITY_FORMAT, node.container, ...containers),
    node.inside('sh', '-c', PIDS),
  ])
  return `${identities}\n${pids}`
}

export const nodeFingerprints = (
  nodes: readonly LabNode[],
  children: readonly string[] = [],
): Promise<string[]> => Promise.all(nodes.map((node) => nodeFingerprint(node, children)))
