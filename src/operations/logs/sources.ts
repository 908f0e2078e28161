import { readEachEngine } from '../../connect/engine/cluster-engines.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import { findNodes, isOnEngine, resolveNode } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import {
  assertNotWaiting,
  currentProjectName,
  listReplicas,
  matchReplicas,
  type ReplicaContainer,
} from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { LogEngine } from './follower.ts'

/** A container whose log is read. */
export type LogSource = {
  containerId: string
  node: string
  /** The name in text output, if it differs from `node`: the host's name for a host's node. */
  machine?: string | undefined
  /** Absent for the node's own log. */
  child?: string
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
        : 'see why with: serfnode ps',
  })
}

/** The containers of a service on this engine, if any. */
const findServiceSources = async (
  docker: Docker,
  target: string,
  project: string,
): Promise<LogSource[]> => {
  const replicas = (await listReplicas(docker)).filter((replica) => replica.project === project)
  return matchReplicas(replicas, target, project).map(toLogSource)
}

const toLogSource = ({ containerId, project, service, number }: ReplicaContainer): LogSource => ({
  containerId,
  node: project,
  child: `${service}-${number}`,
})

const splitTarget = (target: string | undefined): [string | undefined, string | undefined] => {
  const slash = target?.indexOf('/') ?? -1
  return slash < 0 || target === undefined
    ? [target, undefined]
    : [target.slice(0, slash), target.slice(slash + 1)]
}

/** This engine for a node; the engines of all hosts for a service. Undefined if `target` is neither. */
export const findLogEngines = async (
  target: string | undefined,
  context: OperationContext,
): Promise<LogEngine<LogSource>[] | undefined> => {
  const local = await context.docker()
  const forNodes = localLogEngines(local, target)
  if (target === undefined) return forNodes
  const [node = ''] = splitTarget(target)
  if (isOnEngine(await findNodes(local, [node]), node)) return forNodes
  const engines = await connectEnginesFromAnyMember(context)
  const list = async ({ docker }: { docker: Docker }) => [
    { docker, replicas: await listReplicas(docker) },
  ]
  const answers = await readEachEngine(engines, list, context)
  const replicas = answers.flatMap((answer) => answer.replicas)
  const project = await currentProjectName({}, context)
  const [replica] = matchReplicas(replicas, target, project)
  if (replica) {
    const find = (docker: Docker) => findServiceSources(docker, target, replica.project)
    return answers.map(({ docker }) => ({ docker, find: () => find(docker) }))
  }
  await assertNotWaiting(target, project, context)
  return undefined
}

export const localLogEngines = (
  docker: Docker,
  target: string | undefined,
): LogEngine<LogSource>[] => [{ docker, find: () => findSources(docker, target) }]
