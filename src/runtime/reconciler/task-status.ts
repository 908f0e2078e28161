// Turns the result of a pass into the TaskStatus that users and other nodes see.

import type { Logger } from '../../lib/log.ts'
import type { CodedReason } from '../../spec/task/reason-code.ts'
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import { findHookFailure } from '../hooks/hook-state.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { isCrashLoop } from './crash-loop.ts'
import { isHealthy } from './health-policy.ts'
import type { PlannedTask, TaskDecision } from './plan-types.ts'
import { type LoggedStatus, logStatusChange } from './status-log.ts'
import { toExit } from './task-history.ts'

/** What one pass has found out about a task. */
export type TaskResult = PlannedTask & {
  warnings: readonly string[]
  /** What it logged before its last failure. */
  lastLines?: readonly string[] | undefined
}

/**
 * Keeps the last status of each task, in order to log changes and to know since when a state holds.
 */
export const createStatusTracker = (log: Logger, now: () => number) => {
  let previous = new Map<string, LoggedStatus>()
  return {
    /** Returns the results with their statuses, and forgets tasks that are not listed. */
    update: (results: readonly TaskResult[]): (TaskResult & { status: TaskStatus })[] => {
      const current = new Map<string, LoggedStatus>()
      const withStatuses = results.map((result) => {
        const before = previous.get(result.task.id)
        const status = toTaskStatus(result, now(), before?.status)
        const { failures, delayMs, image } = result.history
        const after = { status, failures: failures + image.failures, delayMs }
        current.set(result.task.id, after)
        if (before) logStatusChange(log, before, after)
        return { ...result, status }
      })
      previous = current
      return withStatuses
    },
  }
}

export const toTaskStatus = (
  result: TaskResult,
  now: number,
  previous?: TaskStatus,
): TaskStatus => {
  const { task, history, decision, warnings } = result
  const hookFailure = findHookFailure(result)
  const last = hookFailure ? { code: 'hook', reason: hookFailure.reason } : findLastReason(result)
  const lastLines = hookFailure?.lines ?? result.lastLines
  const health = toHealthStatus(result)
  const exited = findFinalExit(decision)
  const crashLoop = toCrashLoop(result)
  return {
    name: task.name,
    container: decision.container?.name ?? task.containerName,
    image: task.image,
    state: decision.state,
    since: exited ? toIso(exited.finishedAt) : stateSince(decision, now, previous),
    restarts: history.restarts,
    ...(crashLoop && { crash_loop: crashLoop }),
    ...(last && { last_reason: last.reason, reason_code: last.code }),
    ...(exited && { exit_code: exited.exitCode }),
    ...(lastLines?.length && { last_lines: [...lastLines] }),
    ...(health && { health }),
    ...(decision.nextTry !== undefined && { next_try: toIso(decision.nextTry) }),
    ...(decision.waitingFor && { waiting_for: decision.waitingFor }),
    warnings: [...(task.desired?.warnings ?? []), ...warnings],
  }
}

/** A task that waits, is paused or has ended is not being restarted, whatever it did before. */
const toCrashLoop = ({
  history: { crashes },
  decision: { state },
}: PlannedTask): TaskStatus['crash_loop'] =>
  crashes && isCrashLoop(crashes) && ['running', 'starting', 'backoff'].includes(state)
    ? { crashes: crashes.count, last_exit_at: toIso(crashes.lastExitAt) }
    : undefined

/** The task's container, if it has exited for good. */
const findFinalExit = ({ state, container }: TaskDecision): ObservedContainer | undefined =>
  isFinalState(state) && container?.status === 'exited' ? container : undefined

const findLastReason = ({
  history: { image, reason, code = 'other' },
  decision: { state, container },
}: PlannedTask): CodedReason | undefined => {
  if (state === 'stopped') return { code: 'other', reason: 'stopped manually' }
  if (image.reason !== undefined) return { code: 'image', reason: image.reason }
  if (reason !== undefined) return { code, reason }
  // Only the engine knows about an exit from before this agent started.
  const finished = state === 'done' || state === 'failed' ? container : undefined
  return finished && toExit(finished)
}

const toHealthStatus = ({
  task,
  history,
  decision: { state, container },
}: PlannedTask): TaskStatus['health'] => {
  if (state !== 'running' || !container?.health || !history.health) return undefined
  // After a successful startup probe it gets connections, while the engine still says `starting`.
  const status = isHealthy(container, history) ? 'healthy' : history.health.status
  const isTelling = status === 'unhealthy' || (status === 'starting' && task.reportsProgress)
  const output = isTelling ? container.health.output : ''
  return { status, since: toIso(history.health.since), ...(output !== '' && { output }) }
}

const stateSince = (
  { state, container }: TaskDecision,
  now: number,
  previous?: TaskStatus,
): string => {
  if (state === 'running' && container) return toIso(container.startedAt)
  return previous?.state === state ? previous.since : toIso(now)
}

const toIso = (ms: number): string => new Date(ms).toISOString()
