import { toChildTask } from '../../src/runtime/children/child-tasks.ts'
import type { ObservedChildren } from '../../src/runtime/children/observe-children.ts'
import { plan } from '../../src/runtime/reconciler/plan.ts'
import type { ReconcileInput } from '../../src/runtime/reconciler/plan-types.ts'
import type { Task } from '../../src/runtime/reconciler/task.ts'
import { newHistory, type TaskHistory } from '../../src/runtime/reconciler/task-history.ts'
import type { TrackedTask } from '../../src/runtime/reconciler/tracked-task.ts'
import type { ChildSettings } from '../../src/spec/types.ts'
import { childSettings } from './child-settings.ts'
import { inspected, parentNode } from './fixtures.ts'

export const NOW = 100_000
export const NODE_STARTED_AT = 1_000
export const RUN = { key: 'x', since: 0, upAt: 0 }

export const desiredContainer = (name: string) => ({
  name: `${name}_app_web`,
  body: { Image: 'x' },
  specHash: 'right',
  warnings: [],
})

/** A child's tracked task. By default it has no container and no history, and no role is served. */
export const child = (
  name: string,
  {
    settings,
    task,
    history,
    roles = [],
    ...rest
  }: Partial<Pick<TrackedTask, 'containers' | 'activeStep'>> & {
    settings?: Partial<ChildSettings>
    task?: Partial<Task>
    history?: Partial<TaskHistory>
    roles?: readonly string[]
  } = {},
): TrackedTask => ({
  task: {
    ...toChildTask(childSettings(name, settings), {
      node: parentNode(),
      listAwaited: ({ needs }) =>
        needs.flatMap((role) => (roles.includes(role) ? [] : `role ${role}`)),
    }),
    desired: desiredContainer(name),
    ...task,
  },
  containers: [],
  history: { ...newHistory(), ...history },
  ...rest,
})

export const reconcileInput = (
  tasks: TrackedTask[],
  rest: Partial<ReconcileInput> = {},
): ReconcileInput => ({
  now: NOW,
  downtimeEndedAt: NODE_STARTED_AT,
  tasks,
  unwanted: [],
  manualActions: new Map(),
  finalStates: new Map(),
  ...rest,
})

export const observedChildren = (
  children: ObservedChildren['children'] = [],
): ObservedChildren => ({
  node: inspected(),
  children,
  externalContainers: new Map(),
  imageIds: new Map(),
  running: [],
})

/** Each task's state and step, such as `app starting create`. */
export const formatPlan = (input: ReconcileInput): string[] =>
  plan(input).tasks.map(({ task, decision: { state, step, waitingFor } }) =>
    [task.id, state, step?.type, waitingFor && `(${waitingFor})`].filter(Boolean).join(' '),
  )
