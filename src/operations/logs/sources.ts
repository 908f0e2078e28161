import { findNodes, resolveNode } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { LogEngine } from '../../runtime/logs/follower.ts'
import { listReplicas, type ReplicaContainer } from '../containers/replicas.ts'
import type { HostedLog } from './previous-logs.ts'

/** A container whose log is read. */
export type LogSource = {
  containerId: string
  node: string
  /** The name in text output, if it differs from `node`: the host's name for a host's node. */
  machine?: string | undefined
  /** Absent for the node's own log. */
  child?: string
  /** Present if the container was replaced or has failed. */
  previous?: HostedLog
}

/**
 * The containers that `target` names: all nodes and children, `NODE` with its children, or
 * `NODE/CHILD`. Throws CommandError `no-node` or `not-found`.
 */
const findSources = async (docker: Docker, target: string | undefined): Promise<LogSource[]> => {
  const [nodeName, child] = splitTarget(target)
  const nodes = await findNodes(docker, [nodeName])
  const selected = nodeName === undefined ? nodes : [resolveNode(nodes, nodeName)]
  const children = await docker.listContainers({ all: true, labels: [LABEL.child] })
  const sources = selected.flatMap((node): LogSource[] => [
    { containerId: node.containerId, node: node.name, machine: node.boot?.machine },
    ...children
      .filter(({ Labels }) => Labels[LABEL.owner] === node.containerId)
      .map(({ Id, Labels }) => ({
        containerId: Id,
        node: node.name,
        child: Labels[LABEL.child] ?? '',
      })),
  ])
  if (target === undefined) return [...sources, ...(await listReplicas(docker)).map(toLogSource)]
  if (child === undefined) return sources
  const childSources = sources.filter((source) => source.child === child)
  if (childSources.length > 0) return childSources
  const childNames = sources.flatMap((source) => source.child ?? [])
  throw new CommandError('not-found', `node ${nodeName} has no container for child ${child}`, {
    hint:
      childNames.length > 0
        ? `its children: ${childNames.join(', ')}`
        : [{ text: 'see why with', command: 'serfnode ps' }],
  })
}

export const toLogSource = ({
  containerId,
  project,
  service,
  number,
}: Pick<ReplicaContainer, 'containerId' | 'project' | 'service' | 'number'>): LogSource => ({
  containerId,
  node: project,
  child: `${service}-${number}`,
})

export const toPreviousSource = (log: HostedLog): LogSource => ({
  ...toLogSource({ ...log, containerId: log.id }),
  previous: log,
})

const splitTarget = (target: string | undefined): [string | undefined, string | undefined] => {
  const slash = target?.indexOf('/') ?? -1
  return slash < 0 || target === undefined
    ? [target, undefined]
    : [target.slice(0, slash), target.slice(slash + 1)]
}

/** A container that several targets name is found once. */
export const localLogEngine = (
  docker: Docker,
  targets: readonly (string | undefined)[],
): LogEngine<LogSource> => ({
  docker,
  find: async () => {
    const sources = await Promise.all(targets.map((target) => findSources(docker, target)))
    return [...new Map(sources.flat().map((source) => [source.containerId, source])).values()]
  },
})
