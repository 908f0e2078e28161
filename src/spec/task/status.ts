import { childContainerName } from '../../runtime/children/child-container.ts'
import { exitReason } from '../../runtime/reconciler/exit-reason.ts'
import type { HealthStatus } from '../../runtime/reconciler/health.ts'
import { isHealthy } from '../../runtime/reconciler/health-policy.ts'
import type { TaskDecision } from '../../runtime/reconciler/plan.ts'
import type { TaskState, TrackedTask } from '../../runtime/reconciler/task.ts'

/** A child as status.json, the HTTP API and `serfnode ps` show it; times in ISO 8601. */
export type TaskStatus = {
  name: string
  container: string
  image: string
  state: TaskState
  /** In this state since. */
  since: string
  /** By this agent. */
  restarts: number
  /** Why it last ended, could not start, or was started again. */
  last_reason?: string
  /** What it wrote last before it failed. */
  last_lines?: readonly string[]
  /** Absent: it does not run, or has no health check. `output`: of the check that failed last. */
  health?: { status: HealthStatus; since: string; output?: string }
  next_try?: string
  /** `role mysql`, `child db`. */
  waiting_for?: string[]
  warnings: string[]
}

/** The status of one child; `before` is what was shown last. */
export const toTaskStatus = (
  { settings, history, wanted }: TrackedTask,
  decision: TaskDecision,
  context: {
    now: number
    nodeContainer: string
    stoppedByHand: boolean
    warnings: readonly string[]
    lastLines?: readonly string[] | undefined
    before?: TaskStatus
  },
): TaskStatus => {
  const { now, before } = context
  const imageReason = history.image.reason
  // What ended before this agent started is known to the engine alone.
  const ended =
    decision.state === 'done' || decision.state === 'failed' ? decision.container : undefined
  const reason = context.stoppedByHand
    ? 'stopped by hand'
    : (imageReason ?? history.reason ?? (ended && exitReason(ended)))
  return {
    name: settings.name,
    container: decision.container?.name ?? childContainerName(settings.name, context.nodeContainer),
    image: settings.image,
    state: decision.state,
    since: since(decision, now, before),
    restarts: history.restarts,
    ...(reason !== undefined && { last_reason: reason }),
    ...(context.lastLines?.length && { last_lines: context.lastLines }),
    ...healthOf(decision, history),
    ...(decision.nextTry !== undefined && { next_try: iso(decision.nextTry) }),
    ...(decision.waitingFor && { waiting_for: decision.waitingFor }),
    warnings: [...(wanted?.warnings ?? []), ...context.warnings],
  }
}

const healthOf = (
  { state, container }: TaskDecision,
  history: TrackedTask['history'],
): Pick<TaskStatus, 'health'> => {
  if (state !== 'running' || !container?.health || !history.health) return {}
  const { since } = history.health
  // It gets connections after a check of our own, while the engine still says `starting`.
  const status = isHealthy(container, history) ? 'healthy' : history.health.status
  // What a check prints while all is well is no news.
  const output = status === 'unhealthy' ? container.health.output : ''
  return { health: { status, since: iso(since), ...(output !== '' && { output }) } }
}

const since = ({ state, container }: TaskDecision, now: number, before?: TaskStatus): string => {
  if (state === 'running' && container) return iso(container.startedAt)
  return before?.state === state ? before.since : iso(now)
}

const iso = (ms: number): string => new Date(ms).toISOString()
