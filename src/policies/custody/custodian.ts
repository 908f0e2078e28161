// Moves, copies and hands over the volumes of one host. After each pass of the scheduler it finds
// what the records ask of this host, so whatever a crash has interrupted is finished or undone.

import { findStandbyPolicy } from '../../scheduler/custody/data-unit.ts'
import { usesVolume } from '../../scheduler/custody/handovers.ts'
import { currentSession, hasHeardFrom } from '../../scheduler/custody/holds.ts'
import {
  type DataMove,
  isUnfinished,
  type StandbySeries,
  volumeNames,
} from '../../scheduler/custody/records.ts'
import { listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import { hostName } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { type CustodyOptions, createCustodyContext } from './custody-context.ts'
import { createCustodyRequests } from './custody-requests.ts'
import { listDuties, performDuty } from './handover-duties.ts'
import { commitMove, updateMove } from './move.ts'
import { type Absence, findFailoverTime, trackAbsences } from './plan-failover.ts'
import { listSuccessors, planSeries } from './plan-standby.ts'
import { commitPromotion, promote } from './promotion.ts'
import { sendCopy, updateSeries } from './standby.ts'
import { createVolumeTasks } from './volume-tasks.ts'

const NEVER = Number.POSITIVE_INFINITY

export type Custodian = ReturnType<typeof createCustodian>

export const createCustodian = (options: CustodyOptions) => {
  const { self, table, driver, now } = options
  const context = createCustodyContext(options)
  const tasks = createVolumeTasks(options)
  let absences: ReadonlyMap<string, Absence> = new Map()

  const noteError = (id: string) => (reason: string) =>
    context.edit(({ errors }) => ({ errors: { ...errors, [id]: reason } }))

  const updateOwnRecord = (view: ClusterView): void => {
    const { state, liveness } = view
    const isCutOff = quorumMargin(liveness) < 0
    const open = [
      ...(context.own().promotions ?? []),
      ...listDuties(view).map(({ handover }) => handover),
      ...listCurrentSeries(state).filter(({ from }) => absences.has(from)),
    ]
    context.edit((own) => ({
      isCutOff,
      cutOffs: own.cutOffs + Number(isCutOff && !own.isCutOff),
      // Only hosts that are up, so that none is confirmed while its copy is being promoted.
      seen: Object.fromEntries(
        [...liveness].flatMap(([id, each]) => {
          const isPromoting = own.promotions?.some(({ from }) => from === id)
          const session = each === 'up' && !isPromoting ? currentSession(state, id) : own.seen[id]
          return session ? [[id, session]] : []
        }),
      ),
      standbys: planSeries(view, own.standbys, { newId: context.newId, clock: table.now() }),
      stopped: own.stopped.filter(tasks.isBusy),
      errors: Object.fromEntries(
        Object.entries(own.errors).filter(([id]) => open.some((each) => each.id === id)),
      ),
    }))
  }

  const resumeMove = (view: ClusterView, move: DataMove): number => {
    const { id, volumes, phase } = move
    if (tasks.isActive(id)) return NEVER
    if (phase === 'committing') {
      const task = { key: id, volumes: volumeNames(volumes), run: () => commitMove(context, move) }
      return tasks.offer(task, (error) => updateMove(context, id, { error }))
    }
    const error = `${hostName(view.state, self)} or its node has restarted`
    if (hasHeardFrom(view, self, move)) updateMove(context, id, { phase: 'failed', error })
    return NEVER
  }

  const findCopyObstacle = (view: ClusterView, id: string): string | undefined => {
    const { standbys, moves } = context.own()
    const series = standbys.find((each) => each.id === id)
    if (!series?.to || series.isEnded || listSuccessors(standbys, series).length > 0)
      return 'its volume is gone, or has another copy now'
    const moving = volumeNames(moves.filter(isUnfinished).flatMap(({ volumes }) => volumes))
    if (series.volumes.some(({ name }) => moving.includes(name))) return 'the volume is being moved'
    if (!findStandbyPolicy(view.state, series.volumes)) return 'its services were removed'
    return isWorking(view, series.to) && hasHeardFrom(view, self, series)
      ? undefined
      : `${hostName(view.state, series.to)} does not answer`
  }

  const offerCopy = (view: ClusterView, series: StandbySeries): number => {
    const { id, to, volumes, copy } = series
    const policy = findStandbyPolicy(view.state, volumes)
    if (to === undefined || !policy) return NEVER
    const dueInMs = (copy?.takenAt ?? 0) + policy.every - table.now()
    // A longer wait means that the clock was set back.
    if (dueInMs > 0 && dueInMs <= policy.every) return now() + dueInMs
    const onError = (error: string): void => updateSeries(context, id, { error })
    const obstacle =
      findCopyObstacle(view, id) ?? (tasks.isActive(id) ? undefined : findUnreadyUser(view, series))
    if (obstacle) {
      onError(obstacle)
      return NEVER
    }
    const run = (signal: AbortSignal) => sendCopy(context, { ...series, to }, policy, signal)
    return tasks.offer(
      {
        key: id,
        volumes: volumeNames(volumes),
        run,
        findObstacle: (next) => findCopyObstacle(next, id),
      },
      onError,
    )
  }

  const offerFailovers = (view: ClusterView): number[] =>
    listCurrentSeries(view.state).map((series) => {
      const at = findFailoverTime(view, series, absences.get(series.from)) ?? NEVER
      if (at > now()) return at
      const run = (signal: AbortSignal) => promote(context, series, signal)
      return tasks.offer(
        { key: `promote ${series.id}`, volumes: volumeNames(series.volumes), run },
        noteError(series.id),
      )
    })

  const resumePromotions = (): number[] =>
    (context.own().promotions ?? []).map((handover) => {
      const { id, volumes } = handover
      const run = () => commitPromotion(context, handover)
      return tasks.offer({ key: id, volumes: volumeNames(volumes), run }, noteError(id))
    })

  const offerDuties = (view: ClusterView): number[] =>
    listDuties(view).map((duty) => {
      const run = (signal: AbortSignal) => performDuty(context, duty, signal)
      return tasks.offer(
        { key: `duty ${duty.handover.id}`, volumes: volumeNames(duty.volumes), run },
        noteError(duty.handover.id),
      )
    })

  /** Only what is of no use to anyone: the half of a failed move, and a stage without a series. */
  const offerCleanup = ({ state }: ClusterView): number[] => {
    const failed = [...state.custody.hosts.values()].flatMap(({ moves }) =>
      moves.filter(({ phase }) => phase === 'failed'),
    )
    return [...(options.local()?.volumes.names ?? [])].flatMap((name) => {
      const { role, id } = parseCopyName(name) ?? {}
      const hasId = (each: { id: string }): boolean => each.id === id
      const isGarbage =
        (role === 'incoming' && failed.some(hasId) && !state.custody.handovers.some(hasId)) ||
        (role === 'stage' && !context.own().standbys.some(hasId))
      // It fails while a helper still has the volume, and is tried again.
      return isGarbage
        ? tasks.offer({ key: name, volumes: [name], run: () => driver.remove(name) }, () => {})
        : []
    })
  }

  return {
    /** Returns after how many milliseconds to call it again, at the latest. */
    update: (view: ClusterView): number => {
      absences = trackAbsences(absences, view, { now: now(), clock: table.now() })
      updateOwnRecord(view)
      tasks.abortObstructed(view)
      const { moves, standbys } = context.own()
      const wakeTimes = [
        context.notify(view),
        ...moves.filter(isUnfinished).map((move) => resumeMove(view, move)),
        ...resumePromotions(),
        ...offerDuties(view),
        ...offerFailovers(view),
        ...standbys.map((series) => offerCopy(view, series)),
        ...offerCleanup(view),
      ]
      return Math.min(...wakeTimes) - now()
    },
    ...createCustodyRequests(context, tasks),
  }
}

/** A database that is being initialized, or cannot open its files, must not replace a good copy. */
const findUnreadyUser = (
  { slots }: ClusterView,
  { volumes }: StandbySeries,
): string | undefined => {
  const users = slots.filter(
    (slot) =>
      !slot.run && slot.service.spec.standby && volumes.some((volume) => usesVolume(slot, volume)),
  )
  const unready = users.find(({ owner }) => {
    const { serves, status } = owner?.claim.report ?? {}
    return serves !== 'ready' && !['done', 'stopped', 'paused'].includes(status?.state ?? '')
  })
  return unready && `${unready.serviceKey} is not ready`
}
