import type { DeepReadonly } from '../../lib/described-schemas.ts'
import { ITS_RECORD } from '../../spec/task/task-state.ts'
import { formatAge } from '../../spec/units.ts'
import type { ReportedChild } from '../node-status.ts'

type Task = DeepReadonly<ReportedChild>

/** `ITS_RECORD` is a name that commands compare, and is reworded for people here. */
export const formatWaits = (waitingFor: readonly string[]): string =>
  waitingFor.map((what) => (what === ITS_RECORD ? 'its host to start it' : what)).join(', ')

/** Why a child is in its state, and when it will be retried. */
export const formatChildReason = (child: Task, nowMs: number): string => {
  const { next_try, waiting_for, warnings, health } = child
  const retryInMs = next_try === undefined ? Number.NaN : Date.parse(next_try) - nowMs
  const parts = [
    waiting_for && waiting_for.length > 0 ? `waits for ${formatWaits(waiting_for)}` : '',
    formatLastExit(child, nowMs),
    health?.status === 'unhealthy' ? formatUnhealthy(health, nowMs) : '',
    health?.status === 'starting'
      ? (health.output ?? 'its health check has not succeeded yet')
      : '',
    retryInMs > 0 ? `next try in ${formatAge(retryInMs)}` : '',
    ...warnings,
  ]
  return parts.filter(Boolean).join('; ')
}

const formatLastExit = (child: Task, nowMs: number): string => {
  const { state, restarts, crash_loop } = child
  const reason = withLastLine(child)
  if (crash_loop) {
    const age = formatAge(nowMs - Date.parse(crash_loop.last_exit_at))
    return `crashed ${crash_loop.crashes} times, last ${age} ago${reason && `: ${reason}`}`
  }
  if (state !== 'running') return reason
  // A running child that never exited has nothing to explain.
  return restarts > 0 && reason ? `before: ${reason}` : ''
}

const withLastLine = ({ state, last_reason = '', last_lines = [] }: Task): string => {
  // A child's last output does not explain a manual stop.
  const last = state === 'stopped' ? undefined : last_lines.at(-1)
  return last_reason === '' || last === undefined ? last_reason : `${last_reason}: "${last}"`
}

const formatUnhealthy = ({ since, output }: NonNullable<Task['health']>, nowMs: number): string => {
  const last = output?.split('\n').at(-1)
  const detail = last === undefined ? '' : `: "${last}"`
  return `unhealthy for ${formatAge(nowMs - Date.parse(since))}${detail}`
}
