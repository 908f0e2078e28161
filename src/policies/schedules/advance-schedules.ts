// Applies `planSchedule` to each scheduled job. Its only side effect is writing to the table.

import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../../cluster/store/table.ts'
import { type CronTimes, parseCron } from '../../lib/cron.ts'
import { memoizeByKey } from '../../lib/memoize.ts'
import { createDependencyChecker, formatDependency } from '../../scheduler/dependencies.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { placeScheduledRun } from '../../scheduler/jobs/bind-runs.ts'
import { explainFailingSlot } from '../../scheduler/jobs/failing-run.ts'
import { isInProgress } from '../../scheduler/jobs/run-status.ts'
import { listLoggedRuns } from '../../scheduler/jobs/scheduled-runs.ts'
import type { ScheduleRecord } from '../../scheduler/policy-records.ts'
import { getRecord, putRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { runRequestCodec, scheduleCodec, serviceCodec } from '../../scheduler/records/kinds.ts'
import type { Slot } from '../../scheduler/slots.ts'
import { hostName } from '../../scheduler/state.ts'
import { isServiceTombstone } from '../../scheduler/stored-records.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { formatSchedule, type Schedule } from '../../spec/service/policies.ts'
import { isSuspended, needsQuorum, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { rankActingHosts } from '../rank-acting-hosts.ts'
import { planSchedule, type RunPlacement, VOTE_GRACE_MS } from './plan-schedule.ts'
import { awaitsOutput } from './run-endings.ts'
import { voteOnRun } from './votes.ts'

/** Returns the time, in Unix ms, at which to call it again. */
export const advanceSchedules = (table: Table, view: ClusterView): number => {
  dropLeftoverRecords(table, view)
  return Math.min(
    ...[...view.state.services].flatMap(([serviceKey, { spec, deleting }]) =>
      spec.schedule && !deleting
        ? advanceSchedule(table, view, serviceKey, spec, spec.schedule)
        : [],
    ),
  )
}

/** A run that began before its host had heard of a `down` brings the removed record back. */
const dropLeftoverRecords = (table: Table, { state }: ClusterView): void => {
  for (const serviceKey of state.schedules.keys()) {
    const service = state.services.get(serviceKey)
    // A service that this release cannot read is absent too.
    const isLeftover = service
      ? service.deleting || !service.spec.schedule
      : isServiceTombstone(table.get(serviceCodec.key(serviceKey))?.value)
    if (isLeftover) updateRecord(table, scheduleCodec, serviceKey, undefined, 'amend')
  }
}

/** Returns the times at which its plan may change by itself. */
const advanceSchedule = (
  table: Table,
  view: ClusterView,
  serviceKey: string,
  spec: ServiceSpec,
  schedule: Schedule,
): number[] => {
  const stored = view.state.schedules.get(serviceKey)
  const slot = view.slots.find((each) => each.serviceKey === serviceKey)
  const [times, clock] = [parseTimes(schedule), table.now()]
  // The next run would remove the container that has the output.
  if (slot && awaitsOutput(slot, view)) return []
  const record = times
    ? planSchedule({
        serviceKey,
        schedule,
        times,
        isSuspended: isSuspended(spec),
        needsVotes: needsQuorum(spec),
        hasVotes: voteOnRun(table, view, serviceKey),
        record: stored,
        status: slot?.run && {
          ...slot.run,
          delay: explainDelay(slot, view),
          failing: explainFailingSlot(slot),
        },
        logged: listLoggedRuns(view.state, serviceKey),
        requestedAt: getRecord(table, runRequestCodec, serviceKey)?.at,
        place: () => placeRun(serviceKey, view),
        clock,
      })
    : toUnreadable(schedule, stored, clock)
  const { run, nextAt = 0 } = record
  // Finding the writer takes a placement, which most passes can do without.
  const isChanged = !isDeepStrictEqual(JSON.parse(JSON.stringify(record)), stored)
  const isWriter = isChanged && findWriter(serviceKey, slot, view) === view.self
  const isNewRun = run && (run.id !== stored?.run?.id || run.host !== stored.run.host)
  // What a host only notes during a partition must not undo a run that the other side has begun.
  if (isWriter) updateRecord(table, scheduleCodec, serviceKey, record, isNewRun ? 'put' : 'amend')
  const deadlines = [nextAt, run?.trigger.plannedAt ?? 0].map((time) => time + schedule.deadline)
  if (run?.awaitsVotes) deadlines.push(nextAt + VOTE_GRACE_MS)
  return [nextAt, ...deadlines].filter((time) => time > clock)
}

/** It must not depend on the time, or hosts whose clocks differ would undo each other's writes. */
const findWriter = (
  serviceKey: string,
  slot: Slot | undefined,
  view: ClusterView,
): string | undefined => {
  const { host } = slot?.run && isInProgress(slot.run.state) ? slot.run : placeRun(serviceKey, view)
  return host ?? rankActingHosts(view)[0]
}

/** Undefined if this release or its time zone database does not understand the schedule. */
const parseTimes = memoizeByKey(({ cron, timezone }: Schedule): CronTimes | undefined => {
  try {
    const times = parseCron(cron, timezone)
    times.after(0)
    return times
  } catch {
    return undefined
  }
})

const toUnreadable = (
  schedule: Schedule,
  stored: ScheduleRecord | undefined,
  clock: number,
): ScheduleRecord => ({
  expression: formatSchedule(schedule),
  backup: stored?.backup,
  failure: {
    type: 'missed',
    plannedAt: stored?.failure?.plannedAt ?? clock,
    reason: 'the hosts do not understand its schedule or time zone; update Serfnode on them',
  },
})

const explainDelay = ({ run, blocked, owner }: Slot, { state }: ClusterView): string => {
  const name = hostName(state, run?.host ?? '')
  if (run?.state === 'unknown') return `${name} became unreachable before the run had ended`
  if (run?.state === 'running') return 'its previous run has not ended'
  const awaited = owner?.claim.report?.status.waiting_for?.join(', ')
  return blocked ?? (awaited ? `waits for ${awaited}` : `a run is starting on ${name}`)
}

const placeRun = (serviceKey: string, view: ClusterView): RunPlacement & Pick<Slot, 'steps'> => {
  const placed = placeScheduledRun(serviceKey, view)
  const { host, reason = 'it is suspended', steps } = placed?.binding ?? {}
  if (!placed || host === undefined) return { reason, obstacle: reason, steps }
  const unmet = createDependencyChecker(view).unmet(placed.slot).map(formatDependency)
  return { host, reason, obstacle: unmet.length > 0 ? `waits for ${unmet.join(', ')}` : undefined }
}

const describeSuspension = (serviceKey: string, replicas: number) =>
  replicas === 0
    ? {
        obstacle: 'it is suspended, because it has 0 replicas',
        steps: [{ text: 'to resume its schedule', command: `serfnode scale ${serviceKey}=1` }],
      }
    : {
        obstacle: 'it is suspended, because it was only created',
        steps: [{ text: 'to start its schedule', command: 'serfnode up' }],
      }

/** Asks for a run after the one in progress, and returns its planned time. Throws SchedulerError. */
export const requestRun = (table: Table, view: ClusterView, serviceKey: string): number => {
  const { spec, deleting } = view.state.services.get(serviceKey) ?? {}
  if (!spec?.schedule || deleting)
    throw new SchedulerError('not-found', `there is no scheduled job ${serviceKey}`)
  const { obstacle, steps } = isSuspended(spec)
    ? describeSuspension(serviceKey, spec.replicas)
    : placeRun(serviceKey, view)
  if (obstacle)
    throw new SchedulerError('conflict', `cannot run ${serviceKey} now: ${obstacle}`, { steps })
  const record = view.state.schedules.get(serviceKey)
  if (record?.nextAt === undefined)
    throw new SchedulerError('conflict', `${serviceKey} is not scheduled yet; try again`)
  const last = getRecord(table, runRequestCodec, serviceKey)?.at
  if (last !== undefined && last !== record.handledRequest) return last
  const at = table.now()
  putRecord(table, runRequestCodec, serviceKey, { at })
  return at
}
