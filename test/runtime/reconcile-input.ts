import { plan } from '../../src/runtime/reconciler/plan.ts'
import type { ReconcileInput, TrackedTask } from '../../src/runtime/reconciler/task.ts'
import { newHistory, type TaskHistory } from '../../src/runtime/reconciler/task-history.ts'
import type { ChildSettings } from '../../src/spec/types.ts'
import { childSettings } from './child-settings.ts'

export const NOW = 100_000
export const RUN = { key: 'x', since: 0, upAt: 0 }

/** A child of which nothing is known but what a test says. */
export const child = (
  name: string,
  rest: Partial<Omit<TrackedTask, 'history' | 'settings'>> & {
    history?: Partial<TaskHistory>
    settings?: Partial<ChildSettings>
  } = {},
): TrackedTask => ({
  wanted: { name: `${name}_app_web`, body: { Image: 'x' }, spec: 'right', warnings: [] },
  containers: [],
  ...rest,
  settings: childSettings(name, rest.settings),
  history: { ...newHistory(), ...rest.history },
})

export const reconcileInput = (
  children: TrackedTask[],
  rest: Partial<ReconcileInput> = {},
): ReconcileInput => ({
  now: NOW,
  nodeStartedAt: 1000,
  children,
  unwanted: [],
  hands: new Map(),
  ends: new Map(),
  hasRole: () => false,
  ...rest,
})

/** Each child's state and step: `app starting create`. */
export const formatPlan = (of: ReconcileInput): string[] => {
  const { decisions } = plan(of)
  return [...decisions].map(([name, { state, step, waitingFor }]) =>
    [name, state, step?.type, waitingFor && `(${waitingFor})`].filter(Boolean).join(' '),
  )
}
