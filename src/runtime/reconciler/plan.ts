// The planner compares the desired tasks with the observed containers and returns steps as data. It
// is pure: rules.ts holds the decisions, and executor.ts carries the steps out.
import { removeJoinersFirst } from './joiners-first.ts'
import type { PlannedTask, ReconcileInput, ReconcilePlan, ReconcileStep } from './plan-types.ts'
import { decide, MAX_PULL_HOLD_MS } from './rules.ts'

export const plan = (input: ReconcileInput): ReconcilePlan => {
  const decided: PlannedTask[] = []
  let startingBefore: string | undefined
  for (const tracked of input.tasks) {
    const planned = { ...tracked, decision: decide({ ...tracked, input, startingBefore }) }
    decided.push(planned)
    if (holdsUpLaterTasks(planned, input.now)) startingBefore ??= tracked.task.id
  }
  const { tasks, removals } = removeJoinersFirst(
    { tasks: decided, removals: planRemovals(decided, input) },
    [...input.tasks.flatMap(({ containers }) => containers), ...input.unwanted],
  )
  const decisions = tasks.map(({ decision }) => decision)
  return {
    tasks,
    steps: [...removals, ...decisions.flatMap(({ step }) => step ?? [])],
    wakeAt: Math.min(...decisions.map(({ wakeAt }) => wakeAt ?? Number.POSITIVE_INFINITY)),
  }
}

/**
 * A task that is making progress towards its first start goes first; one that is stuck does not.
 */
const holdsUpLaterTasks = (
  { history, activeStep, decision }: PlannedTask,
  now: number,
): boolean => {
  if (history.hasStarted) return false
  if (activeStep?.state === 'pulling') return now - activeStep.since < MAX_PULL_HOLD_MS
  return activeStep !== undefined || decision.step !== undefined
}

const planRemovals = (
  tasks: readonly PlannedTask[],
  { unwanted }: ReconcileInput,
): ReconcileStep[] =>
  [...tasks.flatMap(findDuplicates), ...unwanted]
    .filter(({ status }) => status !== 'removing')
    .map((container) => ({ type: 'remove', container }))

/**
 * A task's containers besides the primary one. A `create` step removes those that it replaces
 * itself.
 */
const findDuplicates = ({ containers, activeStep, decision }: PlannedTask) =>
  activeStep || decision.step?.type === 'create'
    ? []
    : containers.filter(({ id }) => id !== decision.container?.id)
