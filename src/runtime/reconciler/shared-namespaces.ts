// A container may join the namespaces of another task's container, their owner. Each start of the
// owner creates new namespaces, and leaves the joiner behind in the old ones. Pure.

import { joinedContainers } from '../labels.ts'
import { isUp, type ObservedContainer, SIGKILL_EXIT_CODE } from '../observed-container.ts'
import type { Task } from './task.ts'

/**
 * What has happened to the namespaces that a container joined at its last start.
 * - `gone`: an owner does not run.
 * - `renewed`: an owner has started again since, or the task has other owners now.
 * - `uncertain`: the container was just killed, perhaps because an owner is exiting.
 */
export type NamespaceLoss = 'gone' | 'renewed' | 'uncertain'

/** When a PID namespace ends, the engine reports the exit of its joiners before that of its owner. */
export const OWNER_EXIT_LAG_MS = 3_000

export const findNamespaceLoss = (
  task: Task,
  container: ObservedContainer,
  containers: readonly ObservedContainer[],
  now: number,
): NamespaceLoss | undefined => {
  const ids = joinedContainers(container.labels)
  if (ids.length === 0) return undefined
  const owners = containers.filter((owner) => ids.includes(owner.id) && hasNamespaces(owner))
  if (owners.length < ids.length) return 'gone'
  if (owners.some(({ startedAt }) => startedAt > container.startedAt)) return 'renewed'
  if (isUp(container)) return undefined
  if (!joinsCurrentOwners(task, container)) return 'renewed'
  const isJustKilled =
    container.exitCode === SIGKILL_EXIT_CODE &&
    Math.abs(now - container.finishedAt) < OWNER_EXIT_LAG_MS
  return isJustKilled ? 'uncertain' : undefined
}

export const hasNamespaces = ({ status }: ObservedContainer): boolean =>
  status === 'running' || status === 'paused'

/** Also true for a task that joins no namespace. */
export const joinsCurrentOwners = ({ joins }: Task, { labels }: ObservedContainer): boolean =>
  joins === undefined || joins.join() === joinedContainers(labels).join()
