// Decides when a scheduled job gets its next run. Pure. Only the host that is to run it writes that
// down, so a host that has died unnoticed uses up no run: its successor finds the run still due.

import type { CronTimes } from '../../lib/cron.ts'
import { stableHash } from '../../lib/hash.ts'
import { withLastLine } from '../../lib/strings.ts'
import { hasFailed, isInProgress, type RunStatus } from '../../scheduler/jobs/run-status.ts'
import type { LoggedRun } from '../../scheduler/jobs/scheduled-runs.ts'
import type { RunTrigger, ScheduleRecord } from '../../scheduler/policy-records.ts'
import { formatSchedule, type Schedule } from '../../spec/service/policies.ts'

/** Where a new run would go. With an obstacle it cannot begin now. */
export type RunPlacement = {
  host?: string | undefined
  reason: string
  obstacle?: string | undefined
}

export type ScheduleInput = {
  serviceKey: string
  schedule: Schedule
  times: CronTimes
  isSuspended: boolean
  needsVotes: boolean
  /** Enough hosts have agreed to the record's run. */
  hasVotes: boolean
  record: ScheduleRecord | undefined
  /** Of the record's run. `delay` says why it has not begun or ended, `failing` why it is retried. */
  status: (RunStatus & { delay: string; failing?: string | undefined }) | undefined
  logged: readonly LoggedRun[]
  /** When a user last asked for a run. */
  requestedAt: number | undefined
  place(): RunPlacement
  /** Unix ms. */
  clock: number
}

type ScheduleRule = (record: ScheduleRecord, input: ScheduleInput) => ScheduleRecord

/** A time that is further ahead was written by a host with a wrong clock. */
const CLOCK_TOLERANCE_MS = 300_000
/** So that the votes have time to arrive even for a job that is due every second. */
export const VOTE_GRACE_MS = 5_000
const NO_HOST_IN_TIME = 'no host was up in time'

export const planSchedule = (input: ScheduleInput): ScheduleRecord => {
  const { serviceKey, schedule, status, needsVotes } = input
  const expression = formatSchedule(schedule)
  if (input.isSuspended)
    return trackBackups({ expression, handledRequest: input.requestedAt }, input)
  const record = RULES.reduce(
    (current, rule) => rule(current, input),
    input.record ?? { expression, handledRequest: input.requestedAt },
  )
  const isBusy = status !== undefined && isInProgress(status.state)
  const due = findDueRun(record, input)
  if (isBusy || !due) return { ...record, obstacle: due && status?.delay }
  const { host, reason, obstacle } = input.place()
  if (host === undefined || obstacle) return { ...record, obstacle }
  const { trigger, handled } = due
  const run = {
    id: runId(serviceKey, trigger),
    host,
    reason,
    trigger,
    awaitsVotes: needsVotes || undefined,
  }
  return { ...record, ...handled, run, obstacle: undefined }
}

/** The same on every host, so that each can tell whether a time has had its run. */
const runId = (serviceKey: string, { plannedAt, isManual = false }: RunTrigger): string =>
  stableHash([serviceKey, plannedAt, isManual])

const hasBegun = (trigger: RunTrigger, { serviceKey, logged }: ScheduleInput): boolean => {
  const wanted = runId(serviceKey, trigger)
  return logged.some(({ id }) => id === wanted)
}

const isExpired = (plannedAt: number, { schedule, clock }: ScheduleInput): boolean =>
  clock >= plannedAt + schedule.deadline

/** A new or changed schedule makes up for nothing. */
const startFromNow: ScheduleRule = (record, { schedule, times, clock }) => {
  const expression = formatSchedule(schedule)
  const { nextAt = Number.POSITIVE_INFINITY } = record
  const isValid =
    record.expression === expression && nextAt <= (times.after(clock + CLOCK_TOLERANCE_MS) ?? 0)
  return isValid ? record : { ...record, expression, nextAt: times.after(clock) }
}

const countVotes: ScheduleRule = (record, { hasVotes }) =>
  record.run?.awaitsVotes && hasVotes
    ? { ...record, run: { ...record.run, awaitsVotes: undefined } }
    : record

const withFailure = (
  record: ScheduleRecord,
  failure: NonNullable<ScheduleRecord['failure']>,
): ScheduleRecord => {
  const { plannedAt, since = plannedAt } = record.failure ?? failure
  if (plannedAt > failure.plannedAt) return record
  return { ...record, failure: since < failure.plannedAt ? { ...failure, since } : failure }
}

const recordOutcome: ScheduleRule = (record, input) => {
  const { status, needsVotes } = input
  if (!record.run || !status) return record
  const { plannedAt } = record.run.trigger
  const { state, host, delay, failing, record: logged } = status
  if (hasFailed(state)) {
    const reason = withLastLine(logged?.reason, logged?.lines)
    return withFailure(record, { type: 'failed', plannedAt, reason })
  }
  if (failing)
    return withFailure(record, { type: 'failed', plannedAt, reason: `${failing}; it is retried` })
  const isLost = state === 'unknown' && (logged || needsVotes || isExpired(plannedAt, input))
  if (isLost)
    return withFailure(record, {
      type: logged ? 'failed' : 'missed',
      plannedAt,
      reason: delay,
      host,
    })
  const wasOnlyCutOff = record.failure?.plannedAt === plannedAt && record.failure.host !== undefined
  return wasOnlyCutOff ? { ...record, failure: undefined } : record
}

const giveUpPendingRun: ScheduleRule = (record, input) => {
  const { run, ...withoutRun } = record
  if (!run || input.status?.state !== 'pending') return record
  const { plannedAt } = run.trigger
  if (hasBegun(run.trigger, input)) return withoutRun
  if (!isExpired(plannedAt, input)) return record
  return withFailure(withoutRun, { type: 'missed', plannedAt, reason: input.status.delay })
}

/** Votes that are split between two hosts stay so, which must not hold up the later times. */
const giveUpUndecidedRun: ScheduleRule = (record, { clock }) => {
  const { run, ...withoutRun } = record
  const isOvertaken = record.nextAt !== undefined && clock >= record.nextAt + VOTE_GRACE_MS
  return run?.awaitsVotes && !run.trigger.isManual && isOvertaken ? withoutRun : record
}

/** The other side of a partition may have run it, or this host before its clock was set back. */
const skipBegunTimes: ScheduleRule = (record, input) => {
  const { times, clock } = input
  if (record.nextAt === undefined || record.nextAt > clock) return record
  const plannedAt = times.lastBetween(record.nextAt, clock)
  return hasBegun({ plannedAt }, input) ? { ...record, nextAt: times.after(plannedAt) } : record
}

const giveUpExpiredTimes: ScheduleRule = (record, input) => {
  const { times, schedule, clock } = input
  const { nextAt, obstacle: reason = NO_HOST_IN_TIME } = record
  if (nextAt === undefined || !isExpired(nextAt, input)) return record
  const plannedAt = times.lastBetween(nextAt, clock - schedule.deadline)
  return withFailure(
    { ...record, nextAt: times.after(plannedAt) },
    { type: 'missed', plannedAt, reason },
  )
}

const giveUpExpiredRequest: ScheduleRule = (record, input) => {
  const { trigger, handled } = findRequest(record, input) ?? {}
  if (!trigger || !isExpired(trigger.plannedAt, input)) return record
  const { obstacle: reason = NO_HOST_IN_TIME } = record
  return withFailure(
    { ...record, ...handled },
    { type: 'missed', plannedAt: trigger.plannedAt, reason },
  )
}

const clearFailure: ScheduleRule = (record, { logged, clock }) => {
  const { failure, ...cleared } = record
  if (!failure) return record
  const isPlausible = (time: number): boolean => time <= clock + CLOCK_TOLERANCE_MS
  const isMadeGood = logged.some(
    ({ state, scheduled: { plannedAt } }) =>
      state === 'succeeded' && plannedAt >= failure.plannedAt && isPlausible(plannedAt),
  )
  return isMadeGood || !isPlausible(failure.plannedAt) ? cleared : record
}

/** The log of runs is short, so the record keeps the last success. */
const trackBackups: ScheduleRule = (record, { schedule, record: stored, logged, clock }) => {
  const repository = schedule.backup
  if (repository === undefined) return record
  const series =
    stored?.backup?.repository === repository ? stored.backup : { repository, since: clock }
  const successes = logged.flatMap(({ state, scheduled: { beganAt } }) =>
    state === 'succeeded' && beganAt >= series.since ? beganAt : [],
  )
  const succeededAt = Math.max(series.succeededAt ?? 0, ...successes)
  return { ...record, backup: { ...series, ...(succeededAt > 0 && { succeededAt }) } }
}

/** Each gets the record as the one before has left it. */
const RULES = [
  startFromNow,
  countVotes,
  recordOutcome,
  giveUpPendingRun,
  giveUpUndecidedRun,
  skipBegunTimes,
  giveUpExpiredTimes,
  giveUpExpiredRequest,
  clearFailure,
  trackBackups,
]

/** `handled` keeps it from being due again. */
type DueRun = { trigger: RunTrigger; handled?: Partial<ScheduleRecord> }

const findDueRun = (record: ScheduleRecord, input: ScheduleInput): DueRun | undefined =>
  [findRequest(record, input), findLatestTime(record, input), findOrphanedRun(record, input)].find(
    (due) => due && !isExpired(due.trigger.plannedAt, input) && !hasBegun(due.trigger, input),
  )

const findRequest = (
  { handledRequest }: ScheduleRecord,
  { requestedAt }: ScheduleInput,
): DueRun | undefined =>
  requestedAt === undefined || requestedAt === handledRequest
    ? undefined
    : {
        trigger: { plannedAt: requestedAt, isManual: true },
        handled: { handledRequest: requestedAt },
      }

const findLatestTime = (
  { nextAt }: ScheduleRecord,
  { times, clock }: ScheduleInput,
): DueRun | undefined => {
  if (nextAt === undefined || nextAt > clock) return undefined
  const plannedAt = times.lastBetween(nextAt, clock)
  return {
    trigger: { plannedAt, ...(nextAt < plannedAt && { skippedSince: nextAt }) },
    handled: { nextAt: times.after(plannedAt) },
  }
}

/** Its host was lost before it began, as far as is known. That is too little for a run with votes. */
const findOrphanedRun = (
  { run }: ScheduleRecord,
  { status, needsVotes }: ScheduleInput,
): DueRun | undefined =>
  run && status?.state === 'unknown' && !needsVotes ? { trigger: run.trigger } : undefined
