import type { Logger } from '../../lib/log.ts'
import type { TaskStatus } from '../../spec/task/status.ts'

export type LoggedStatus = {
  status: TaskStatus
  /** Consecutive failures, including those of its image. */
  failures: number
  /** The length of the last backoff. */
  delayMs: number
}

type StatusLogLine = { level: 'info' | 'warn'; message: string }

/** The maximum backoff is a minute, and jitter may take a fifth off it. */
const MAX_BACKOFF_THRESHOLD_MS = 48_000

/** Logs one line for each change of a task, but not one for each crash of a crash loop. */
export const logStatusChange = (log: Logger, before: LoggedStatus, after: LoggedStatus): void => {
  const { name, container, restarts, last_reason } = after.status
  for (const { level, message } of describeStatusChange(before, after)) {
    log[level]({ child: name, container, restarts, reason: last_reason }, message)
  }
}

export const describeStatusChange = (before: LoggedStatus, after: LoggedStatus): StatusLogLine[] =>
  [
    ...after.status.warnings.filter((text) => !before.status.warnings.includes(text)).map(warn),
    describeFailures(before, after),
    describeHealth(before.status, after.status),
    describeState(before.status, after),
  ].flatMap((line) =>
    line ? { ...line, message: `child ${after.status.name}: ${line.message}` } : [],
  )

const describeFailures = (before: LoggedStatus, after: LoggedStatus): StatusLogLine | undefined => {
  const { state, last_reason } = after.status
  if (after.failures > 0 && (before.failures === 0 || last_reason !== before.status.last_reason)) {
    return warn(`${last_reason}; ${state === 'failed' ? 'not retrying' : 'retrying'}`)
  }
  if (after.delayMs >= MAX_BACKOFF_THRESHOLD_MS && before.delayMs < MAX_BACKOFF_THRESHOLD_MS) {
    return warn(`keeps failing (${last_reason}); retrying once a minute`)
  }
  const hasRecovered = before.failures > 0 && after.failures === 0 && state === 'running'
  return hasRecovered ? info('recovered') : undefined
}

const describeHealth = (before: TaskStatus, { health }: TaskStatus): StatusLogLine | undefined => {
  const wasUnhealthy = before.health?.status === 'unhealthy'
  if (health?.status === 'unhealthy' && !wasUnhealthy) {
    return warn(health.output === undefined ? 'unhealthy' : `unhealthy: ${health.output}`)
  }
  return wasUnhealthy && health?.status === 'healthy' ? info('healthy again') : undefined
}

const describeState = (
  before: TaskStatus,
  { status, failures }: LoggedStatus,
): StatusLogLine | undefined => {
  const waitingFor = formatWaitingFor(status)
  if (status.state === before.state && waitingFor === formatWaitingFor(before)) return undefined
  switch (status.state) {
    case 'waiting':
      return info(`waiting for ${waitingFor}`)
    case 'paused':
      return info('paused manually')
    case 'stopped':
      return info('stopped manually; to start it again: docker start')
    case 'pulling':
      return failures === 0 ? info(`pulling ${status.image}`) : undefined
    case 'running':
      return failures === 0 ? info('running') : undefined
    case 'done':
      return info('done')
    default:
      return undefined
  }
}

const formatWaitingFor = ({ waiting_for = [] }: TaskStatus): string => waiting_for.join(', ')

const info = (message: string): StatusLogLine => ({ level: 'info', message })

const warn = (message: string): StatusLogLine => ({ level: 'warn', message })
