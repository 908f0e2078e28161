import type { HookRecord } from '../hooks/hook-journal.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import { joinsCurrentOwners, type NamespaceLoss } from './shared-namespaces.ts'
import type { Task } from './task.ts'
import type { TaskHistory } from './task-history.ts'

/** A step that the executor is running. */
export type ActiveStep = { state: 'pulling' | 'starting' | 'stopping'; since: number }

/** A task with everything that the reconciler knows about it. */
export type TrackedTask = {
  task: Task
  containers: ObservedContainer[]
  history: TaskHistory
  activeStep?: ActiveStep | undefined
  /** Of the latest run of its primary container. */
  hookRecord?: HookRecord | undefined
  /** Of its primary container. An exit is then not that container's own doing. */
  namespaceLoss?: NamespaceLoss | undefined
}

/**
 * Of a task's containers, prefers one that is up, then one with the desired spec, then the oldest.
 */
export const primaryContainer = ({
  task: { desired },
  containers,
}: Pick<TrackedTask, 'task' | 'containers'>): ObservedContainer | undefined =>
  [...containers].sort(
    (a, b) =>
      Number(isUp(b)) - Number(isUp(a)) ||
      Number(b.specHash === desired?.specHash) - Number(a.specHash === desired?.specHash) ||
      a.createdAt - b.createdAt,
  )[0]

/** Whether the container need not be replaced. */
export const isUpToDate = (
  task: Task,
  container: ObservedContainer,
  downtimeEndedAt: number,
): boolean => {
  if (container.status === 'dead') return false
  if (!task.desired) return true
  if (container.specHash !== task.desired.specHash || container.isStale) return false
  if (!joinsCurrentOwners(task, container)) return false
  // A new image waits for the node's next start: users do not expect a replacement while it runs.
  return !(container.startedAt < downtimeEndedAt && hasNewImage(task, container))
}

/**
 * Whether the task's image name now resolves to another image than the container was created from.
 */
export const hasNewImage = (task: Task, container: ObservedContainer): boolean =>
  task.imageId !== undefined &&
  container.imageId !== undefined &&
  task.imageId !== container.imageId
