import type { TaskStatus } from '../../spec/task/status.ts'
import { childContainerName } from '../children/child-container.ts'
import { exitReason } from './exit-reason.ts'
import { isHealthy } from './health-policy.ts'
import type { TaskDecision } from './plan.ts'
import type { TrackedTask } from './task.ts'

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
    ...(context.lastLines?.length && { last_lines: [...context.lastLines] }),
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
