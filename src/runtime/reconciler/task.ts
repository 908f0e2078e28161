import type { ChildSettings } from '../../spec/types.ts'
import type { DesiredContainer } from '../children/child-container.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import type { ManualAction } from './manual-actions.ts'
import type { FinalStates } from './restart-policy.ts'
import type { TaskHistory } from './task-history.ts'

/** `done`: it ended with 0, and was not to go on; `failed`: it is not tried again. */
export type TaskState =
  | 'waiting'
  | 'pulling'
  | 'starting'
  | 'running'
  | 'paused'
  | 'backoff'
  | 'stopping'
  | 'stopped'
  | 'done'
  | 'failed'

/** A step that is being done for a child. */
export type ActiveStep = { state: 'pulling' | 'starting' | 'stopping'; since: number }

/** All that is known of one child. `wanted` is absent while a source of its volumes is missing. */
export type TrackedTask = {
  settings: ChildSettings
  wanted?: DesiredContainer
  /** Instead of `wanted`: the missing containers from which it takes volumes. */
  missing?: readonly string[]
  containers: ObservedContainer[]
  /** Id of the image that has its image's name now; undefined: there is none. */
  imageId?: string | undefined
  history: TaskHistory
  busy?: ActiveStep
}

export type ReconcileInput = {
  now: number
  /** When the node's container started: a child that runs since before has lost its network. */
  nodeStartedAt: number
  /** In start order. */
  children: TrackedTask[]
  /** Containers that carry the node's labels but belong to no wanted child. */
  unwanted: ObservedContainer[]
  hands: ReadonlyMap<string, ManualAction>
  /** Containers that ended for good. */
  ends: FinalStates
  hasRole: (role: string) => boolean
  /**
   * Each has a network of its own, which the node's restart leaves alone, and starts as soon as it can.
   * `waitsFor`: what keeps it from being made or started now.
   */
  apart?: { waitsFor(child: string): string[] } | undefined
  /** For what all children wait before their first start. */
  waitsFor?: string | undefined
}

/** Of several containers of one child: the one that is up, then the one that is right, then the oldest. */
export const primaryContainer = ({
  containers,
  wanted,
}: Pick<TrackedTask, 'containers' | 'wanted'>): ObservedContainer | undefined =>
  [...containers].sort(
    (a, b) =>
      Number(isUp(b)) - Number(isUp(a)) ||
      Number(b.spec === wanted?.spec) - Number(a.spec === wanted?.spec) ||
      a.createdAt - b.createdAt,
  )[0]
