// Evaluates a task's dependencies. Each unmet one becomes a phrase of `waiting_for` in the status.
import { isHealthy } from './health-policy.ts'
import type { ReconcileInput } from './plan-types.ts'
import { findFinalState } from './restart-policy.ts'
import type { TaskDependency } from './task.ts'
import { primaryContainer, type TrackedTask } from './tracked-task.ts'

export type DependencyContext = Pick<TrackedTask, 'task' | 'history'> & {
  input: ReconcileInput
  /** The first earlier task that is on its way to its first start. */
  startingBefore: string | undefined
}

/** What keeps the task from being created or started now. */
export const unmetStartDependencies = (
  context: DependencyContext,
  step: 'create' | 'start',
): string[] => {
  const { task, history } = context
  const applicable = task.dependencies.filter(
    ({ blocks }) =>
      blocks === 'every-start' ||
      (blocks === 'first-start' && !history.hasStarted) ||
      (blocks === 'start' && step === 'start'),
  )
  return describeUnmet(applicable, context)
}

/** Why the task has no desired container yet. */
export const unmetCreateDependencies = (context: DependencyContext): string[] =>
  describeUnmet(
    context.task.dependencies.filter(({ blocks }) => blocks === 'create'),
    context,
  )

/** Start order is reported only when nothing else is unmet. */
const describeUnmet = (
  dependencies: readonly TaskDependency[],
  { input, startingBefore }: DependencyContext,
): string[] => {
  const unmet = dependencies.flatMap((dependency) => {
    if (dependency.type === 'external') return dependency.description
    return dependency.type === 'task' ? (describeUnmetCondition(dependency, input) ?? []) : []
  })
  if (unmet.length > 0) return [...new Set(unmet)]
  const isOrdered = dependencies.some(({ type }) => type === 'start-order')
  return isOrdered && startingBefore !== undefined ? [`child ${startingBefore}`] : []
}

const describeUnmetCondition = (
  { taskId, condition }: Extract<TaskDependency, { type: 'task' }>,
  input: ReconcileInput,
): string | undefined => {
  const other = input.tasks.find(({ task }) => task.id === taskId)
  const container = other && primaryContainer(other)
  const finalState = container && findFinalState(other, container, input)
  const subject = `child ${taskId}`
  switch (condition) {
    case 'service_started':
      return other?.history.hasStarted || finalState === 'done' ? undefined : subject
    case 'service_healthy':
      if (!other?.history.run || !container) return `${subject} to be healthy`
      if (!container.health) return `${subject} to be healthy, but it has no health check`
      return isHealthy(container, other.history) ? undefined : `${subject} to be healthy`
    case 'service_completed_successfully':
      if (finalState === 'done') return undefined
      return `${subject} to succeed${finalState === 'failed' ? ', but it has failed' : ''}`
  }
}
