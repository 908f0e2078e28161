// What the reconciler remembers between passes, and how an observation updates it.

import type { HookRecord } from '../hooks/hook-journal.ts'
import { isUp, type ObservedContainer, runKey } from '../observed-container.ts'
import type { ExitEvent } from './exit-events.ts'
import type { LastLines } from './last-lines.ts'
import type { ManualAction } from './manual-actions.ts'
import type { ReconcileInput } from './plan-types.ts'
import { type ExitContext, type FinalStates, isCompletion } from './restart-policy.ts'
import { type RestartRecords, restoreHistory } from './restart-records.ts'
import { findNamespaceLoss } from './shared-namespaces.ts'
import type { Task } from './task.ts'
import {
  type BackoffClock,
  newHistory,
  recordCompletion,
  recordExit,
  recordImageReady,
  recordJoins,
  recordRunning,
  recordVersion,
  type TaskHistory,
} from './task-history.ts'
import { type ActiveStep, isUpToDate, primaryContainer, type TrackedTask } from './tracked-task.ts'

export type ReconcilerMemory = {
  /** By task id. */
  histories: Map<string, TaskHistory>
  /** By task id, or by container id for a removal. */
  activeSteps: Map<string, ActiveStep>
  /** By container id. */
  manualActions: Map<string, ManualAction>
  /** By task id. */
  exitEvents: Map<string, ExitEvent>
  /** By task id: its container as it was last observed. */
  lastContainers: Map<string, ObservedContainer>
  finalStates: FinalStates
  restartRecords: RestartRecords
  lastLines: LastLines
  /** By run key. */
  hookRecords: Map<string, HookRecord>
}

/** The desired tasks and the observed containers of one pass. */
export type TaskSet = Pick<ExitContext, 'downtimeEndedAt'> & {
  /** In start order. */
  tasks: readonly Task[]
  /** Those that belong to no task are removed. */
  containers: readonly ObservedContainer[]
}

type TrackContext = BackoffClock & ExitContext

export const newMemory = (): ReconcilerMemory => ({
  histories: new Map(),
  activeSteps: new Map(),
  manualActions: new Map(),
  exitEvents: new Map(),
  lastContainers: new Map(),
  finalStates: new Map(),
  restartRecords: new Map(),
  lastLines: new Map(),
  hookRecords: new Map(),
})

export const getHistory = (memory: ReconcilerMemory, taskId: string): TaskHistory =>
  memory.histories.get(taskId) ?? newHistory()

export const updateHistory = (
  memory: ReconcilerMemory,
  taskId: string,
  update: (history: TaskHistory) => TaskHistory,
): void => {
  memory.histories.set(taskId, update(getHistory(memory, taskId)))
}

/**
 * Matches containers with tasks, records in `memory` what has happened, and returns the planner's
 * input.
 */
export const trackTasks = (
  { tasks, containers, downtimeEndedAt }: TaskSet,
  memory: ReconcilerMemory,
  clock: BackoffClock,
): ReconcileInput => {
  const taskIds = new Set(tasks.map(({ id }) => id))
  forgetOtherTasks(memory, new Set([...taskIds, ...containers.map(({ taskId }) => taskId)]))
  const { manualActions, finalStates } = memory
  const exitContext = { downtimeEndedAt, manualActions, finalStates }
  return {
    ...exitContext,
    now: clock.now,
    tasks: tasks.map((task) => trackTask(task, containers, memory, { ...clock, ...exitContext })),
    unwanted: containers.filter(({ taskId, isEvicted }) => isEvicted || !taskIds.has(taskId)),
  }
}

/**
 * A task that is neither desired nor has a container is forgotten: a later one with its id starts
 * afresh.
 */
const forgetOtherTasks = (memory: ReconcilerMemory, taskIds: ReadonlySet<string>): void => {
  const { histories, exitEvents, lastContainers, lastLines } = memory
  for (const byTask of [histories, exitEvents, lastContainers, lastLines]) {
    for (const id of byTask.keys()) if (!taskIds.has(id)) byTask.delete(id)
  }
}

const trackTask = (
  task: Task,
  containers: readonly ObservedContainer[],
  memory: ReconcilerMemory,
  context: TrackContext,
): TrackedTask => {
  const own = containers.filter(({ taskId, isEvicted }) => taskId === task.id && !isEvicted)
  const container = primaryContainer({ task, containers: own })
  const tracked: TrackedTask = {
    task,
    containers: own,
    history: memory.histories.get(task.id) ?? restoreHistory(memory.restartRecords, container?.id),
    activeStep: memory.activeSteps.get(task.id),
  }
  if (hasImageAppeared(tracked)) tracked.history = recordImageReady(tracked.history)
  if (task.joins) tracked.history = recordJoins(tracked.history, task.joins)
  if (container) {
    tracked.history = recordVersion(tracked.history, container)
    memory.lastContainers.set(task.id, container)
    tracked.hookRecord = memory.hookRecords.get(runKey(container))
    tracked.namespaceLoss = findNamespaceLoss(task, container, containers, context.now)
    tracked.history = recordContainer(tracked, container, context)
  }
  memory.histories.set(task.id, tracked.history)
  return tracked
}

/** An image that arrives by other means, such as `docker build`, ends the backoff of its pull. */
const hasImageAppeared = ({ task, history, activeStep }: TrackedTask): boolean =>
  history.image.failures > 0 && !activeStep && task.imageId !== undefined

const recordContainer = (
  { task, history, activeStep, namespaceLoss }: TrackedTask,
  container: ObservedContainer,
  context: TrackContext,
): TaskHistory => {
  if (isUp(container)) {
    const running = recordRunning(history, container, context)
    if (isUpToDate(task, container, context.downtimeEndedAt)) return running
    // An outdated container that keeps running must not clear the failures of its replacement.
    return { ...running, failures: history.failures, delayMs: history.delayMs }
  }
  // A container that exits during one of our steps was stopped by that step.
  if (activeStep || container.status !== 'exited') return history
  // The exit of a task that was stopped, that a user starts again, or that has lost its namespaces
  // is no failure.
  const isManual = task.desiredState === 'stopped' || task.desiredState === 'running'
  const manualAction =
    isManual || namespaceLoss ? 'stopped' : context.manualActions.get(container.id)
  const exitedByItself =
    container.finishedAt > context.downtimeEndedAt && manualAction !== 'stopped'
  return exitedByItself && isCompletion(task.restart, container.exitCode)
    ? recordCompletion(history, container)
    : recordExit(history, container, { ...context, manualAction })
}
