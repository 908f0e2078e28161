// What a container's hooks mean for its task. Pure.
import type { ObservedContainer } from '../observed-container.ts'
import type { PlannedTask } from '../reconciler/plan-types.ts'
import type { Task } from '../reconciler/task.ts'
import type { HookProgress, HookRecord } from './hook-journal.ts'
import { readHookLabel } from './hook-label.ts'

type HookedContainer = Pick<ObservedContainer, 'labels' | 'status' | 'startedAt'>

/** Until this is false, the container is not ready. */
export const awaitsPostStart = (
  { labels, status }: HookedContainer,
  record: HookRecord | undefined,
): boolean =>
  status === 'running' && readHookLabel(labels).post_start.length > 0 && !record?.post_start?.isDone

/**
 * As in Compose, `pre_start` runs before a container's first start and before a start that a user
 * asks for, but not before a restart.
 */
export const awaitsPreStart = (
  { preStart }: Pick<Task, 'preStart'>,
  { labels, startedAt }: HookedContainer,
  record: HookRecord | undefined,
): boolean => {
  if (!readHookLabel(labels).has_pre_start || (startedAt > 0 && !record?.hasEnded)) return false
  if (record?.pre_start) return !record.pre_start.isDone
  // The hooks of an earlier version are no longer known, and it must not start without them.
  if (!preStart) return true
  return preStart.role !== 'skip' || preStart.hooks.some(({ per_replica }) => per_replica)
}

/** The failure that keeps the container from starting, or from becoming ready. */
export const findHookFailure = ({
  decision: { state, runsPreStart },
  hookRecord,
}: Pick<PlannedTask, 'decision' | 'hookRecord'>): HookProgress['failure'] => {
  if (runsPreStart) return hookRecord?.pre_start?.failure
  return state === 'running' ? hookRecord?.post_start?.failure : undefined
}
