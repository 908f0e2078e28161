// What has happened to each service since a command began to follow its project. Pure.

import type { ProjectProgress } from '../../connect/api/routes.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { withoutMegabytes } from '../../lib/terminal/transfer-lines.ts'
import { CRASH_LOOP } from '../../spec/task/task-state.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { describeServiceState } from './service-state.ts'

export type ServiceRow = {
  name: string
  /** `troubled` is still pending, after a failure. */
  phase: 'unchanged' | 'pending' | 'troubled' | 'done' | 'failed'
  text: string
  /** Ready and wanted replicas, such as `2/3`. Empty for a job. */
  count: string
  /** The one that it was to reach. */
  version: string
  /** An `up` has made a release of it. */
  isReleased: boolean
  startedAt: number
  /** Since when it has this text, apart from the megabytes of a transfer. */
  since: number
}

export type RowDisplay = {
  /** Called for each new state. */
  update?(rows: readonly ServiceRow[], now: number): void
  tick(rows: readonly ServiceRow[], now: number): void
  close(rows: readonly ServiceRow[], now: number): void
}

export const isPending = ({ phase }: Pick<ServiceRow, 'phase'>): boolean =>
  phase === 'pending' || phase === 'troubled'

/** The rows keep their order, and a service that is gone keeps its row. */
export const advanceRows = (
  rows: readonly ServiceRow[],
  { services, released = [] }: ProjectProgress,
  now: number,
): ServiceRow[] => {
  const before = new Map(rows.map((row) => [row.name, row]))
  const after = new Map(rows.map((row) => [row.name, asRemoved(row, now)]))
  const versions = new Map(released.map(({ service, version }) => [service, version]))
  for (const service of services) {
    const name = printable(service.name)
    after.set(name, toRow(service, before.get(name), versions.get(service.name), now))
  }
  return [...after.values()]
}

const asRemoved = (row: ServiceRow, now: number): ServiceRow =>
  row.text === 'removed' ? row : { ...row, phase: 'done', text: 'removed', count: '', since: now }

const toRow = (
  service: ServiceView,
  old: ServiceRow | undefined,
  releasedVersion: string | undefined,
  now: number,
): ServiceRow => {
  const version = old?.version ?? releasedVersion ?? service.version
  const isReleased = old?.isReleased ?? releasedVersion !== undefined
  const { phase, text } = assess(service, version)
  const isUntouched = old ? old.phase === 'unchanged' && old.text === text : !isReleased
  const isJob = service.run !== undefined || service.schedule !== undefined
  return {
    name: printable(service.name),
    phase: phase === 'done' && isUntouched ? 'unchanged' : phase,
    text,
    count: isJob ? '' : `${service.ready}/${service.wanted}`,
    version,
    isReleased,
    startedAt: old?.startedAt ?? now,
    since: old && withoutMegabytes(old.text) === withoutMegabytes(text) ? old.since : now,
  }
}

const assess = (service: ServiceView, version: string): Pick<ServiceRow, 'phase' | 'text'> => {
  const { trouble, ...untroubled } = service
  const { state, run, replicas } = service
  // A service keeps the trouble of an earlier update until its next one.
  const hasFailed = trouble !== undefined && trouble.version === version
  const text = printable(describeServiceState(hasFailed ? service : untroubled))
  if (state === 'failed' || text === CRASH_LOOP) return { phase: 'failed', text }
  if (state === 'ready' || state === 'stopped')
    return hasFailed ? { phase: 'failed', text: 'rolled back' } : { phase: 'done', text }
  if (hasFailed) return { phase: 'troubled', text: `${text}: ${printable(trouble.reason)}` }
  const isRetried = run !== undefined && replicas.some((each) => each.state === 'backoff')
  return { phase: isRetried ? 'troubled' : 'pending', text }
}
