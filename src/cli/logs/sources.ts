import type { Docker } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { findNodes, isOnEngine, resolveNode } from '../engine/nodes.ts'
import { connectOtherEngines } from '../hosts/engines.ts'
import { findHost } from '../hosts/host-node.ts'
import {
  assertNotWaiting,
  currentProjectName,
  listReplicas,
  matchReplicas,
  type ReplicaContainer,
} from '../services/replicas.ts'

/** A container whose log is read. */
export type LogSource = {
  containerId: string
  node: string
  /** Absent: the node's own log. */
  child?: string
}

/**
 * The containers that `target` names: all nodes and children, `NODE` with its children, or
 * `NODE/CHILD`. Throws CliError `no-node` or `not-found`.
 */
export const findSources = async (
  docker: Docker,
  target: string | undefined,
): Promise<LogSource[]> => {
  const [wanted, child] = split(target)
  const nodes = await findNodes(docker, [wanted])
  const chosen = wanted === undefined ? nodes : [resolveNode(nodes, wanted)]
  const children = await docker.listContainers({ all: true, labels: [LABEL.child] })
  const sources = chosen.flatMap((node): LogSource[] => [
    { containerId: node.containerId, node: node.name },
    ...children
      .filter(({ Labels }) => Labels[LABEL.owner] === node.containerId)
      .map(({ Id, Labels }) => ({
        containerId: Id,
        node: node.name,
        child: Labels[LABEL.child] ?? '',
      })),
  ])
  if (target === undefined) return [...sources, ...(await listReplicas(docker)).map(sourceOf)]
  if (child === undefined) return sources
  const only = sources.filter((source) => source.child === child)
  if (only.length > 0) return only
  const known = sources.flatMap((source) => source.child ?? [])
  throw new CliError('not-found', `node ${wanted} has no container for child ${child}`, {
    hint: known.length > 0 ? `its children: ${known.join(', ')}` : 'see why with: serfnode ps',
  })
}

/** The same for a service alone; none if this engine has no container of it. */
const serviceSources = async (
  docker: Docker,
  target: string,
  project: string,
): Promise<LogSource[]> => {
  const own = (await listReplicas(docker)).filter((one) => one.project === project)
  return matchReplicas(own, target, project).map(sourceOf)
}

const sourceOf = ({ containerId, project, service, number }: ReplicaContainer): LogSource => ({
  containerId,
  node: project,
  child: `${service}-${number}`,
})

const split = (target: string | undefined): [string | undefined, string | undefined] => {
  const at = target?.indexOf('/') ?? -1
  return at < 0 || target === undefined
    ? [target, undefined]
    : [target.slice(0, at), target.slice(at + 1)]
}

/** An engine, and how to find the containers there whose logs are wanted. */
export type LogEngine = { docker: Docker; find(): Promise<LogSource[]> }

/** This engine for nodes, and those of all hosts for a service. */
export const findLogEngines = async (
  target: string | undefined,
  context: CommandContext,
): Promise<LogEngine[]> => {
  const here = await context.docker()
  const ofNodes = [{ docker: here, find: () => findSources(here, target) }]
  if (target === undefined) return ofNodes
  const [node = ''] = split(target)
  if (isOnEngine(await findNodes(here, [node]), node)) return ofNodes
  const engines = [here, ...(await connectOtherEngines(await findHost(context)))]
  const all = (await Promise.all(engines.map(listReplicas))).flat()
  const project = await currentProjectName({}, context)
  const [one] = matchReplicas(all, target, project)
  if (one) {
    const find = (docker: Docker) => serviceSources(docker, target, one.project)
    return engines.map((docker) => ({ docker, find: () => find(docker) }))
  }
  await assertNotWaiting(target, project, context)
  return ofNodes
}
