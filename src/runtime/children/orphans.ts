import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import {
  type RemovalDocker,
  stopAndRemoveContainer,
  type VolumeRemovalPolicy,
} from '../remove-container.ts'
import { isFinishedSwarmTask } from '../swarm-task.ts'

/** A child whose node's container is gone, or is of a task of Docker Swarm that has ended. */
export type Orphan = {
  id: string
  name: string
  child: string
  node: string
  nodeContainer: string
  cluster: string
  /** Whether its node was a task, which no node of the same name follows. */
  isOfTask: boolean
  state: ContainerSummary['State']
  /** Id of its node's container. */
  owner: string
  /** A helper is about to remove it, because its node was started with `--rm`. */
  isGoing: boolean
}

/**
 * All orphans of the engine. One listing holds children and nodes, so none is between the two.
 * `ended`: a task of which the engine has said so, and which it may still list as running.
 */
export const findOrphans = async (
  docker: Pick<RuntimeDocker, 'listContainers'>,
  ended?: string,
): Promise<Orphan[]> => {
  const all = await docker.listContainers({ all: true })
  const nodes = all.filter((one) => !isFinishedSwarmTask(one) && one.Id !== ended)
  const ids = new Set(nodes.map(({ Id }) => Id))
  const going = new Set(
    all.filter(({ State }) => State === 'running').map(({ Labels }) => Labels[LABEL.after]),
  )
  return all.flatMap(({ Id, Names, Labels, State }) => {
    const { [LABEL.child]: child, [LABEL.owner]: owner } = Labels
    if (!child || !owner || ids.has(owner) || State === 'removing') return []
    return {
      id: Id,
      name: (Names[0] ?? Id).replace(/^\//, ''),
      child,
      node: Labels[LABEL.node] ?? '',
      nodeContainer: Labels[LABEL.nodeContainer] ?? '',
      cluster: Labels[LABEL.cluster] ?? '',
      isOfTask: Labels[LABEL.task] !== undefined,
      state: State,
      owner,
      isGoing: going.has(owner),
    }
  })
}

/**
 * The orphans that the node `heir` may remove: in its cluster those of a node of its name, and those
 * of tasks, whose successors have other names and may be on other hosts.
 */
export const removableOrphans = (
  orphans: readonly Orphan[],
  heir: { cluster: string; node: string; containerName: string },
): Orphan[] =>
  orphans.filter(
    ({ cluster, node, nodeContainer, isOfTask }) =>
      cluster === heir.cluster &&
      (isOfTask || node === heir.node || nodeContainer === heir.containerName),
  )

/**
 * Stops and removes them, all at once. Their volumes stay for their successors: of tasks those in the same
 * place, of others the children of the node `heir`, or of the next one of their node's name. Resolves to
 * those that could not be removed.
 */
export const removeOrphans = async (
  docker: RemovalDocker,
  orphans: readonly Orphan[],
  log: Logger,
  { heir, volumes }: { heir?: string; volumes?: VolumeRemovalPolicy } = {},
): Promise<{ orphan: Orphan; error: unknown }[]> => {
  const remove = async ({ id, isOfTask }: Orphan): Promise<void> => {
    const found = await inspectIfExists(docker, id)
    const home = isOfTask ? undefined : heir
    if (found) await stopAndRemoveContainer(docker, toObservedContainer(found), { home, volumes })
  }
  const results = await Promise.allSettled(orphans.map(remove))
  return orphans.flatMap((orphan, at) => {
    const { child, node, name: container } = orphan
    const result = results[at]
    if (result?.status !== 'rejected') {
      log.info({ child, node, container }, `removed ${container}, whose node no longer exists`)
      return []
    }
    const facts = { child, node, container, error: describeError(result.reason) }
    log.warn(facts, `could not remove ${container}, whose node no longer exists`)
    return { orphan, error: result.reason }
  })
}
