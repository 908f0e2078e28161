import type { Logger } from '../../lib/log.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { TaskHistory } from './task-history.ts'

/** What the log needs to know of a child; `failures` count those of its image too. */
export type LoggedStatus = { status: TaskStatus } & Pick<TaskHistory, 'failures' | 'heldMs'>

type Line = { level: 'info' | 'warn'; message: string }

// The longest wait is a minute; jitter may take a fifth of it.
const LONGEST_MS = 48_000

/** Logs one line for each change of a child, and not for each crash of a loop. */
export const logStatusChange = (log: Logger, before: LoggedStatus, after: LoggedStatus): void => {
  const { name, container, restarts, last_reason } = after.status
  for (const { level, message } of describeStatusChange(before, after)) {
    log[level]({ child: name, container, restarts, reason: last_reason }, message)
  }
}

/** The lines to log when a child goes from `before` to `after`. */
export const describeStatusChange = (before: LoggedStatus, after: LoggedStatus): Line[] => {
  const { status } = after
  const was = before.status
  const warn = (what: string): Line => ({ level: 'warn', message: `child ${status.name}: ${what}` })
  const info = (what: string): Line => ({ level: 'info', message: `child ${status.name}: ${what}` })

  const lines = status.warnings.filter((text) => !was.warnings.includes(text)).map(warn)
  const isFirst = before.failures === 0 && after.failures > 0
  if (after.failures > 0 && (isFirst || status.last_reason !== was.last_reason)) {
    const next = status.state === 'failed' ? 'not tried again' : 'tried again'
    lines.push(warn(`${status.last_reason}; ${next}`))
  } else if (after.heldMs >= LONGEST_MS && before.heldMs < LONGEST_MS) {
    lines.push(warn(`keeps failing (${status.last_reason}); tried once a minute`))
  }
  if (before.failures > 0 && after.failures === 0 && status.state === 'running') {
    lines.push(info('runs again without failures'))
  }
  if (isIll(status) && !isIll(was)) {
    const { output } = status.health ?? {}
    lines.push(warn(`unhealthy${output === undefined ? '' : `: ${output}`}`))
  }
  if (isIll(was) && status.health?.status === 'healthy') lines.push(info('healthy again'))
  if (status.state === was.state && waitsFor(status) === waitsFor(was)) return lines

  if (status.state === 'waiting') lines.push(info(`waits for ${waitsFor(status)}`))
  if (status.state === 'paused') lines.push(info('paused by hand'))
  if (status.state === 'stopped')
    lines.push(info('stopped by hand; to start it again: docker start'))
  if (status.state === 'pulling' && after.failures === 0) lines.push(info(`pulls ${status.image}`))
  if (status.state === 'running' && after.failures === 0) lines.push(info('runs'))
  if (status.state === 'done') lines.push(info('done'))
  return lines
}

const isIll = ({ health }: TaskStatus): boolean => health?.status === 'unhealthy'

const waitsFor = (status: TaskStatus): string => (status.waiting_for ?? []).join(', ')
