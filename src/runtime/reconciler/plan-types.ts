import type { TaskState } from '../../spec/task/status.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { ExitContext } from './restart-policy.ts'
import type { DesiredContainer, Task } from './task.ts'
import type { TrackedTask } from './tracked-task.ts'

/** Everything that the planner decides from. */
export type ReconcileInput = ExitContext & {
  now: number
  /** In start order. */
  tasks: TrackedTask[]
  /** Containers that carry our labels but belong to no task. */
  unwanted: ObservedContainer[]
}

export type ReconcileStep =
  | { type: 'create'; task: Task; desired: DesiredContainer; replaces: ObservedContainer[] }
  | { type: 'start'; task: Task; container: ObservedContainer }
  /** Restarts a container so that it joins its node's new network namespace. */
  | { type: 'reattach'; task: Task; container: ObservedContainer }
  /** Stops a container that is left behind in the namespaces of another. */
  | { type: 'stop'; task: Task; container: ObservedContainer }
  /** Removes a container because one whose namespaces it joins is to be removed. */
  | { type: 'discard'; task: Task; container: ObservedContainer }
  | { type: 'restart-unhealthy'; task: Task; container: ObservedContainer }
  /** Asks the registry for a newer image. */
  | { type: 'refresh-image'; task: Task }
  | { type: 'remove'; container: ObservedContainer }

/** The state of a task, and its next step if it needs one. */
export type TaskDecision = {
  state: TaskState
  /** The task's primary container. */
  container?: ObservedContainer
  step?: ReconcileStep
  waitingFor?: string[]
  /** Its `pre_start` hooks are to run now. They take too long to be a step. */
  runsPreStart?: boolean
  nextTry?: number
  /** When the passage of time alone may change this decision. */
  wakeAt?: number
}

export type PlannedTask = TrackedTask & { decision: TaskDecision }

export type ReconcilePlan = {
  /** In the order of the input. */
  tasks: PlannedTask[]
  steps: ReconcileStep[]
  /** The earliest `wakeAt` of any decision. */
  wakeAt: number
}
