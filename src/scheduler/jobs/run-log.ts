// Advances this host's run logs from what its engine shows. A run is recorded once its container
// exists and before that starts, so a recorded run without a container is never created again.
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import type { LocalContainer, LocalReplicas } from '../claims.ts'
import { createDependencyChecker } from '../dependencies.ts'
import type { Slot } from '../slots.ts'
import { type RunLog, type RunRecord, runLogKey } from '../state.ts'
import { type ClusterView, isSyncing } from '../view.ts'
import { findRunBlockers } from './job-assignment.ts'

/** A concurrent edit, such as `scale` during a partition, can bring back an earlier run. */
const MAX_LOGGED_RUNS = 32

type RunOutcome = Pick<RunRecord, 'state' | 'reason' | 'code' | 'lines' | 'exitCode'>

/** What this host knows about the current run of one replica. */
type RunFacts = {
  id: string
  version: string
  member: string
  container: LocalContainer | undefined
  /** The reconciler's status of this run. It may be one pass older than `container`. */
  status: TaskStatus | undefined
  /** Matters only while the container has never started: why it cannot be created or started. */
  startFailure: RunOutcome | undefined
  mayBegin: boolean
  /** Unix ms. */
  clock: number
}

/** The logs that have changed, by `runLogKey`. */
export const advanceRunLogs = (
  view: ClusterView,
  local: LocalReplicas,
  clock: number,
): Map<string, RunLog> => {
  const changed = new Map<string, RunLog>()
  // Until this host has synced, its peers may have a newer copy of its logs.
  if (isSyncing(view)) return changed
  for (const slot of view.slots) {
    if (slot.run?.host !== view.self || !local.reports) continue
    const { id, record } = slot.run
    const next = nextRecord(record, { ...observeRun(slot, id, view, local), clock })
    if (!next || next === record) continue
    const key = runLogKey(slot.key, view.self)
    const others = (view.state.runLogs.get(key)?.runs ?? [])
      .filter((run) => run.id !== id)
      .map(({ lines: _, ...run }) => run)
    const trigger = slot.service.run?.trigger
    // A user's `docker start` after its end is a run of its own.
    const scheduled =
      (record?.state === 'running' && record.scheduled) ||
      (trigger && { ...trigger, beganAt: clock })
    changed.set(key, {
      runs: [...others, { ...next, ...(scheduled && { scheduled }) }].slice(-MAX_LOGGED_RUNS),
    })
  }
  return changed
}

const observeRun = (
  slot: Slot,
  id: string,
  view: ClusterView,
  local: LocalReplicas,
): Omit<RunFacts, 'clock'> => {
  const found = local.containers.get(slot.key)
  const container = found?.version === id ? found : undefined
  const report = local.reports?.get(slot.key)
  const status = report?.version === id ? report.status : undefined
  const failure = report?.trouble?.version === id ? report.trouble : undefined
  return {
    id,
    version: slot.service.spec.version,
    member: view.state.hosts.get(view.self)?.member ?? '',
    container,
    status,
    startFailure: failure && {
      state: 'failed',
      reason: failure.reason,
      code: failure.code,
      lines: failure.lines,
    },
    mayBegin:
      container !== undefined &&
      status?.state === 'waiting' &&
      findRunBlockers(slot, view, createDependencyChecker(view)).length === 0,
  }
}

/** Returns `record` itself if nothing has changed. */
const nextRecord = (record: RunRecord | undefined, facts: RunFacts): RunRecord | undefined => {
  const { id, version, member, container, status, startFailure } = facts
  const startedAt = container?.startedAt ?? 0
  // The start may also be a retry, or a user's `docker start`.
  if (startedAt > (record?.startedAt ?? 0)) {
    return { id, version, state: 'running', startedAt, member: record?.member ?? '' }
  }
  if (record) return record.state === 'running' ? followRun(record, facts) : record
  const begun = { id, version, state: 'running', startedAt, member } as const
  if (facts.mayBegin || hasExited(status)) return begun
  return startFailure && { ...begun, ...startFailure, endedAt: facts.clock }
}

const hasExited = (status: TaskStatus | undefined): boolean =>
  isFinalState(status?.state) && status?.exit_code !== undefined

const followRun = (record: RunRecord, facts: RunFacts): RunRecord => {
  const { member, container } = facts
  // A new node takes over the retries of a container that is still running.
  if (container?.isRunning) return record.member === member ? record : { ...record, member }
  const outcome = findStop(record) ?? findExit(facts) ?? findInterruption(record, facts)
  return outcome ? { ...record, code: 'other', ...outcome, endedAt: facts.clock } : record
}

/** Its exit code does not count: many programs exit with 0 when they are stopped. */
const findStop = ({ scheduled }: RunRecord): RunOutcome | undefined =>
  scheduled?.stopReason === undefined
    ? undefined
    : { state: 'failed', reason: scheduled.stopReason }

const findExit = ({ container, status, startFailure }: RunFacts): RunOutcome | undefined => {
  if (container?.startedAt === 0) return startFailure
  if (!status || !hasExited(status)) return undefined
  if (container && container.exitCode !== status.exit_code) return undefined
  const { state, exit_code: exitCode = 0, last_reason: reason = '', last_lines = [] } = status
  const code = status.reason_code ?? 'other'
  if (state === 'done') return { state: 'succeeded', reason, code, exitCode }
  const outcome = state === 'stopped' ? 'interrupted' : 'failed'
  return { state: outcome, reason, code, exitCode, lines: last_lines }
}

const findInterruption = (record: RunRecord, facts: RunFacts): RunOutcome | undefined => {
  const { member, container, status } = facts
  // Until then the reconciler may still report an exit, which it has from the engine's events.
  const hasLastWord = !status || status.state === 'waiting' || isFinalState(status.state)
  if (!container)
    return hasLastWord ? { state: 'interrupted', reason: 'its container was removed' } : undefined
  // The reconciler would start the container, which only the node that saw it run may do.
  return record.member !== member && status?.state === 'waiting'
    ? { state: 'interrupted', reason: 'its host or node went down' }
    : undefined
}
