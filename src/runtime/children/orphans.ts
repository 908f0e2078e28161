// Finds and removes orphans: children whose node container is gone, or is a finished Swarm task.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { isFinishedSwarmTask, LABEL } from '../labels.ts'
import { toObservedContainer } from '../observed-container.ts'
import {
  type RemovalDocker,
  stopAndRemoveContainer,
  type VolumeRemovalPolicy,
} from '../remove-container.ts'
import { nodeVolumeScope } from '../volumes/owned-volumes.ts'
import type { ParentNode } from './parent-node.ts'

export type Orphan = {
  id: string
  name: string
  child: string
  node: string
  nodeContainer: string
  cluster: string
  /** Its node was a Swarm task, so no node of the same name will follow. */
  isFromSwarmTask: boolean
  state: ContainerSummary['State']
  /** The id of its node's container. */
  owner: string
  /** A helper is about to remove it, because its node was started with `--rm`. */
  isBeingRemoved: boolean
}

const MAX_SWEEPS = 3
/** How often, and at what interval, to check whether an auto-remove helper has finished. */
const MAX_HELPER_POLLS = 50
const HELPER_POLL_MS = 200

/**
 * All orphans of the engine. Children and nodes come from one listing, so that they are consistent.
 * `exitedTask` is a Swarm task whose exit the engine has reported but which it may still list as
 * running.
 */
export const findOrphans = async (
  docker: Pick<RuntimeDocker, 'listContainers'>,
  exitedTask?: string,
): Promise<Orphan[]> => {
  const containers = await docker.listContainers({ all: true })
  const possibleOwners = findPossibleOwners(containers, exitedTask)
  const watchedByHelper = new Set(
    containers.filter(({ State }) => State === 'running').map(({ Labels }) => Labels[LABEL.after]),
  )
  return containers.flatMap(({ Id, Names, Labels, State }) => {
    const { [LABEL.child]: child, [LABEL.owner]: owner } = Labels
    if (!child || !owner || possibleOwners.has(owner) || State === 'removing') return []
    return {
      id: Id,
      name: (Names[0] ?? Id).replace(/^\//, ''),
      child,
      node: Labels[LABEL.node] ?? '',
      nodeContainer: Labels[LABEL.nodeContainer] ?? '',
      cluster: Labels[LABEL.cluster] ?? '',
      isFromSwarmTask: Labels[LABEL.task] !== undefined,
      state: State,
      owner,
      isBeingRemoved: watchedByHelper.has(owner),
    }
  })
}

/** The ids of the containers that are running or can run again. */
export const findPossibleOwners = (
  containers: readonly ContainerSummary[],
  exitedTask?: string,
): Set<string> =>
  new Set(
    containers
      .filter((container) => !isFinishedSwarmTask(container) && container.Id !== exitedTask)
      .map(({ Id }) => Id),
  )

/**
 * The orphans of its cluster that the node `heir` may remove: those of a node with its name, and
 * those of Swarm tasks, whose successors have other names and may run on other hosts.
 */
export const removableOrphans = (
  orphans: readonly Orphan[],
  heir: { cluster: string; node: string; containerName: string },
): Orphan[] =>
  orphans.filter(
    ({ cluster, node, nodeContainer, isFromSwarmTask }) =>
      cluster === heir.cluster &&
      (isFromSwarmTask || node === heir.node || nodeContainer === heir.containerName),
  )

/**
 * Stops and removes orphans concurrently, and resolves to the failures. By default their volumes
 * are kept for a successor: the next Swarm task in the same slot, else the volume scope `heir`,
 * else the next node with the old node's name.
 */
export const removeOrphans = async (
  docker: RemovalDocker,
  orphans: readonly Orphan[],
  log: Logger,
  { heir, volumes }: { heir?: string; volumes?: VolumeRemovalPolicy } = {},
): Promise<{ orphan: Orphan; error: unknown }[]> => {
  const remove = async ({ id, isFromSwarmTask }: Orphan): Promise<void> => {
    const inspect = await inspectIfExists(docker, id)
    const scope = isFromSwarmTask ? undefined : heir
    if (inspect)
      await stopAndRemoveContainer(docker, toObservedContainer(inspect), { scope, volumes })
  }
  const results = await Promise.allSettled(orphans.map(remove))
  return orphans.flatMap((orphan, index) => {
    const { child, node, name: container } = orphan
    const result = results[index]
    if (result?.status !== 'rejected') {
      log.info({ child, node, container }, `removed ${container}, whose node no longer exists`)
      return []
    }
    const fields = { child, node, container, error: describeError(result.reason) }
    log.warn(fields, `could not remove ${container}, whose node no longer exists`)
    return { orphan, error: result.reason }
  })
}

/**
 * Returns a function that removes the orphans of `node`'s predecessors. After a clean sweep it does
 * nothing.
 */
export const createOrphanSweeper = ({
  docker,
  node,
  log,
  signal,
}: {
  docker: RemovalDocker
  node: ParentNode
  log: Logger
  signal: AbortSignal
}) => {
  let sweepsLeft = MAX_SWEEPS

  /**
   * The children of a `--rm` node are being removed with their volumes, which must not be
   * inherited.
   */
  const findAfterHelpers = async (): Promise<Orphan[]> => {
    for (let polls = 0; ; polls++) {
      const orphans = removableOrphans(await findOrphans(docker), node)
      if (polls >= MAX_HELPER_POLLS || !orphans.some(({ isBeingRemoved }) => isBeingRemoved))
        return orphans
      await pause(HELPER_POLL_MS, signal)
      signal.throwIfAborted()
    }
  }

  return async (): Promise<void> => {
    if (sweepsLeft === 0) return
    const heir = nodeVolumeScope(node.inspect)
    const failures = await removeOrphans(docker, await findAfterHelpers(), log, { heir })
    sweepsLeft = failures.length === 0 ? 0 : sweepsLeft - 1
  }
}
