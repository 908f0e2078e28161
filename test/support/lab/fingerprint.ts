import type { LabNode } from './nodes.ts'

const LIFE = '{{.Name}} {{.Id}} {{.State.StartedAt}} {{.RestartCount}}'
const PIDS = 'for s in agent serf; do s6-svstat -o pid /run/service/$s; done'

/**
 * What makes a node, its processes and the containers of its children the same ones that were never
 * started again, as text to compare; `children` by their names in serfnode.yml.
 */
export const nodeFingerprint = async (
  node: LabNode,
  children: readonly string[],
): Promise<string> => {
  const containers = children.map((child) => `${child}_app_${node.container}`)
  const [lives, pids] = await Promise.all([
    node.host.docker('inspect', '-f', LIFE, node.container, ...containers),
    node.inside('sh', '-c', PIDS),
  ])
  return `${lives}\n${pids}`
}

export const nodeFingerprints = (
  nodes: readonly LabNode[],
  children: readonly string[] = [],
): Promise<string[]> => Promise.all(nodes.map((node) => nodeFingerprint(node, children)))
