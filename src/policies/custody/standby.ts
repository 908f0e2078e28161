// Makes consistent copies of this host's volumes.

import { findActivity } from '../../scheduler/custody/activity.ts'
import { findStandbyPolicy } from '../../scheduler/custody/data-unit.ts'
import { hasHeardFrom } from '../../scheduler/custody/holds.ts'
import {
  type DataVolume,
  isUnfinished,
  type StandbySeries,
  volumeNames,
} from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { hostName } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import {
  type Consistency,
  DEFAULT_CONSISTENCY,
  PauseOverrunError,
} from '../../spec/service/standby.ts'
import { type CustodyContext, untilJobsEnd, untilStopped } from './custody-context.ts'
import { createHookJournal } from './owed-hooks.ts'
import { findCopyDelay, listSuccessors, overlap } from './plan-standby.ts'
import { type Obstacle, toFailure } from './refusals.ts'
import { withResumption } from './resumption.ts'
import { findSuspicion } from './suspect-data.ts'
import type { SnapshotRequest } from './volume-driver.ts'
import type { createVolumeTasks } from './volume-tasks.ts'

export const toSnapshotRequest = (
  context: CustodyContext,
  { id, volumes }: { id: string; volumes: readonly DataVolume[] },
  method: Consistency,
  signal: AbortSignal,
): SnapshotRequest => {
  const names = volumeNames(volumes)
  const whileStopped: SnapshotRequest['whileStopped'] = async (work) => {
    await untilJobsEnd(context, volumes, signal)
    context.edit(({ stopped }) => ({ stopped: [...stopped, ...names] }))
    try {
      await untilStopped(context, volumes, signal)
      await work()
    } finally {
      context.edit(({ stopped }) => ({ stopped: stopped.filter((name) => !names.includes(name)) }))
    }
  }
  const hookJournal = createHookJournal(context, volumes)
  return { id, volumes: names, method, whileStopped, hookJournal }
}

const updateSeries = (
  { edit }: CustodyContext,
  id: string,
  changes: Partial<StandbySeries>,
): void =>
  edit(({ standbys }) => ({
    standbys: standbys.map((each) => (each.id === id ? { ...each, ...changes } : each)),
  }))

type VolumeTasks = ReturnType<typeof createVolumeTasks>

type CopyOptions = {
  /** A user has asked for it, which may be after `down`. */
  isRequested?: boolean
  /** Even data that looks broken or wiped replaces the copy. */
  isForced?: boolean | undefined
}

const VIEW_TIMEOUT_MS = 60_000
/** Of a copy on request. Each pauses the services, and a command waits. */
const MAX_ATTEMPTS = 3

const findSeries = ({ own }: CustodyContext, id: string): StandbySeries | undefined =>
  own().standbys.find((each) => each.id === id)

/** A disk that knows of fewer attempts than the copy has taken is from before that copy. */
const saveAttempt = async (context: CustodyContext, id: string): Promise<number | undefined> => {
  const { attempts = 0, copy } = findSeries(context, id) ?? {}
  updateSeries(context, id, { attempts: attempts + 1 })
  try {
    await context.table.save()
    return attempts + 1
  } catch (error) {
    // After a power cut, this host must know that the other one has a copy and may have taken over.
    if (!copy) throw error
    return copy.attempt
  }
}

const sendCopy = async (
  context: CustodyContext,
  view: ClusterView,
  series: StandbySeries,
  { isForced }: CopyOptions,
  signal: AbortSignal,
): Promise<void> => {
  const { id, to = '', volumes } = series
  const attempt = await saveAttempt(context, id)
  const isFinal = findActivity(view, view.self, volumes).isIdle
  const method = findStandbyPolicy(view.state, volumes) ?? DEFAULT_CONSISTENCY
  const request = {
    ...toSnapshotRequest(context, series, method, signal),
    service: volumes[0]?.service,
  }
  try {
    const copy = await context.driver.sendCopy({ ...request, to, isForced }, signal)
    updateSeries(context, id, {
      copy: { ...copy, isFinal, attempt },
      error: undefined,
      steps: undefined,
      overrun: undefined,
      ...(isForced && { failing: undefined }),
    })
  } catch (error) {
    if (error instanceof PauseOverrunError && !signal.aborted) {
      const [at, count] = [context.table.now(), (series.overrun?.count ?? 0) + 1]
      const overrun = { at, count, maxPause: method.max_pause }
      updateSeries(context, id, { overrun, ...toFailure(error.message) })
    }
    throw error
  }
}

/** Why a copy cannot begin, or must be given up. */
const findCopyObstacle = (
  context: CustodyContext,
  view: ClusterView,
  id: string,
  { isRequested }: CopyOptions = {},
): string | undefined => {
  const [{ standbys, moves }, series] = [context.own(), findSeries(context, id)]
  if (!series?.to || series.isEnded || listSuccessors(standbys, series).length > 0)
    return 'its volume is gone, or has another copy now'
  const { promotions = [] } = view.state.custody.hosts.get(series.to) ?? {}
  if (promotions.some(({ copy }) => copy?.series === id)) return 'its copy is being promoted'
  if (moves.some((move) => isUnfinished(move) && overlap(move.volumes, series.volumes)))
    return 'the volume is being moved'
  if (!isRequested && !findStandbyPolicy(view.state, series.volumes))
    return 'its services were removed'
  return isWorking(view, series.to) && hasHeardFrom(view, view.self, series)
    ? undefined
    : `${hostName(view.state, series.to)} does not answer`
}

/** Begins the next copy of the series if it is due. Returns when to ask again. */
export const offerCopy = (
  context: CustodyContext,
  tasks: VolumeTasks,
  view: ClusterView,
  series: StandbySeries,
): number => {
  const { id, to, volumes } = series
  const policy = findStandbyPolicy(view.state, volumes)
  if (to === undefined || !policy) return Number.POSITIVE_INFINITY
  const delayMs = findCopyDelay(view, series, policy, context.table.now())
  if (delayMs > 0) return context.now() + delayMs
  const onError = (error: Obstacle): void => updateSeries(context, id, toFailure(error))
  const findObstacle = (next: ClusterView) => findCopyObstacle(context, next, id)
  const obstacle =
    findObstacle(view) ?? (tasks.isActive(id) ? undefined : findSuspicion(view, series))
  if (obstacle) {
    onError(obstacle)
    return Number.POSITIVE_INFINITY
  }
  const run = (signal: AbortSignal) => sendCopy(context, view, series, {}, signal)
  return tasks.offer({ key: id, volumes: volumeNames(volumes), run, findObstacle }, onError)
}

/** Resolves once the series has a copy of all that was written before. Rejects with SchedulerError. */
export const copyOnRequest = async (
  context: CustodyContext,
  tasks: VolumeTasks,
  view: ClusterView,
  { id, isForced }: { id: string; isForced?: boolean | undefined },
): Promise<void> => {
  const [options, requestedAt] = [{ isRequested: true, isForced }, context.table.now()]
  const findObstacle = (next: ClusterView) => findCopyObstacle(context, next, id, options)
  const requireSeries = (current: ClusterView): StandbySeries => {
    const [series, obstacle] = [findSeries(context, id), findObstacle(current)]
    if (series && !obstacle) return series
    throw new SchedulerError('conflict', `${obstacle}`)
  }
  const { volumes, copy: previous } = requireSeries(view)
  const run = async (signal: AbortSignal): Promise<void> => {
    const wait = { what: 'the scheduler', timeoutMs: VIEW_TIMEOUT_MS, signal }
    const current = await context.until(() => true, wait)
    const series = requireSeries(current)
    // The stop that this request follows has usually begun a copy already.
    const { takenAt = 0, isFinal } = series.copy ?? {}
    if (isFinal && takenAt !== previous?.takenAt && takenAt >= requestedAt) return
    const suspicion = !isForced && findSuspicion(current, series)
    if (suspicion) {
      const step = findStandbyPolicy(current.state, volumes)
        ? {
            text: 'to copy it anyway, in place of the last good copy',
            command: `serfnode volume copy --force ${volumes[0]?.service}`,
          }
        : { text: 'it is copied again once it is up and ready' }
      throw new SchedulerError('conflict', `${suspicion}, and its data may be broken`, {
        steps: [step],
      })
    }
    const resumption = { to: series.to ?? '', maxAttempts: MAX_ATTEMPTS, signal }
    await withResumption(context, resumption, (stop) =>
      sendCopy(context, current, series, options, stop),
    )
  }
  await tasks.enqueue({ key: id, volumes: volumeNames(volumes), run, findObstacle })
}
