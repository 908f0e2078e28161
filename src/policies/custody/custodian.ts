// Moves, copies and hands over the volumes of one host. After each pass of the scheduler it finds
// what the records ask of this host, so whatever a crash has interrupted is finished or undone.

import { type Advice, formatAdvice } from '../../lib/steps.ts'
import { currentSession, hasHeardFrom } from '../../scheduler/custody/holds.ts'
import { type DataMove, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { custodyCodec, protectionCodec } from '../../scheduler/records/kinds.ts'
import { hostName } from '../../scheduler/state.ts'
import { type ClusterView, isSyncing } from '../../scheduler/view.ts'
import { trackReceived } from '../../scheduler/volumes/rewound-volumes.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { listTransferEvents } from '../../views/transfer-events.ts'
import { createArchiveRequests } from './archives/archive-requests.ts'
import { createConversionRequests } from './conversions/conversion-requests.ts'
import {
  type CustodyContext,
  type CustodyOptions,
  createCustodyContext,
} from './custody-context.ts'
import { createCustodyRequests } from './custody-requests.ts'
import { listDuties, performDuty } from './handover-duties.ts'
import {
  findNextExpiry,
  forgetReplacedOrphans,
  listObstacles,
  trackOutdatedCopies,
} from './kept-copies.ts'
import { commitMove, updateMove } from './move.ts'
import { planOwedHooks } from './owed-hooks.ts'
import { listObsoleteProtections, planCommitments } from './plan-commitments.ts'
import { type Absence, planFailovers, trackAbsences } from './plan-failover.ts'
import { planSeries } from './plan-standby.ts'
import { commitPromotion, promote } from './promotion.ts'
import { offerCopy } from './standby.ts'
import { createVolumeTasks } from './volume-tasks.ts'

const NEVER = Number.POSITIVE_INFINITY

export type Custodian = ReturnType<typeof createCustodian>

export const createCustodian = (options: CustodyOptions) => {
  const { self, table, driver, now } = options
  const context = createCustodyContext(options)
  const tasks = createVolumeTasks(options)
  const { isAbandoned, ...archiveRequests } = createArchiveRequests(context, tasks)
  const { resumeConversions, ...conversionRequests } = createConversionRequests(context, tasks)
  const logTransfers = createTransferLog(context)
  let absences: ReadonlyMap<string, Absence> = new Map()

  const noteError =
    (id: string) =>
    ({ text, steps }: Advice) =>
      context.edit(({ errors, errorSteps }) => ({
        errors: { ...errors, [id]: text },
        errorSteps: { ...errorSteps, [id]: steps },
      }))

  const updateOwnRecord = (view: ClusterView): void => {
    const { state, liveness } = view
    const isCutOff = quorumMargin(liveness) < 0
    const open = [
      ...(context.own().promotions ?? []),
      ...listDuties(view).map(({ handover }) => handover),
      ...listCurrentSeries(state).filter(({ from }) => absences.has(from)),
    ]
    const keepOpen = <Value>(byId: Record<string, Value> = {}) =>
      Object.fromEntries(Object.entries(byId).filter(([id]) => open.some((each) => each.id === id)))
    const blocked = listObstacles(view, absences, table.now())
    const failovers = planFailovers(view, absences, blocked.obstacles).map(
      ({ series, at }) => [series.id, at] as const,
    )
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
      received: trackReceived(view, own.received),
      ...blocked,
      failovers: failovers.length > 0 ? Object.fromEntries(failovers) : undefined,
      stopped: own.stopped.filter(tasks.isBusy),
      errors: keepOpen(own.errors),
      errorSteps: keepOpen(own.errorSteps),
    }))
    context.edit((own) => planCommitments(view, own, table.now()))
  }

  const resumeMove = (view: ClusterView, move: DataMove): number => {
    const { id, volumes, phase } = move
    if (tasks.isActive(id)) return NEVER
    if (phase === 'committing') {
      const task = { key: id, volumes: volumeNames(volumes), run: () => commitMove(context, move) }
      return tasks.offer(task, ({ text }) => updateMove(context, id, { error: text }))
    }
    const error = `${hostName(view.state, self)} or its node has restarted`
    if (hasHeardFrom(view, self, move)) updateMove(context, id, { phase: 'failed', error })
    return NEVER
  }

  const offerFailovers = (view: ClusterView): number[] =>
    planFailovers(view, absences, context.own().obstacles).map(({ series, dueAt }) => {
      if (dueAt > now()) return dueAt
      const run = (signal: AbortSignal) =>
        promote(context, view, { id: series.id, isFailover: true }, signal)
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

  /** Only what is of no use to anyone: the half of a failed move or conversion, what a command has left, and a stage without a series. */
  const offerCleanup = ({ state }: ClusterView): number[] => {
    const failed = [
      ...[...state.custody.hosts.values()].flatMap(({ moves }) => moves),
      ...state.custody.conversions.values(),
    ].filter(({ phase }) => phase === 'failed')
    return [...(options.local()?.volumes.names ?? [])].flatMap((name) => {
      const { role, id } = parseCopyName(name) ?? {}
      const hasId = (each: { id: string }): boolean => each.id === id
      const isGarbage =
        isAbandoned(state, name) ||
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
      logTransfers(view)
      absences = trackAbsences(absences, view, { now: now(), clock: table.now() })
      updateOwnRecord(view)
      for (const name of listObsoleteProtections(view))
        updateRecord(table, protectionCodec, name, undefined)
      forgetReplacedOrphans(context, view)
      tasks.abortObstructed(view)
      const { moves, standbys } = context.own()
      const wakeTimes = [
        context.notify(view),
        ...moves.filter(isUnfinished).map((move) => resumeMove(view, move)),
        ...resumePromotions(),
        ...resumeConversions(view),
        ...offerDuties(view),
        ...offerFailovers(view),
        now() + findNextExpiry(view, table.now()),
        // If one fails, the next copy runs it too, and reports that.
        ...planOwedHooks(context, view).map((task) => tasks.offer(task, () => {})),
        ...standbys.map((series) => offerCopy(context, tasks, view, series)),
        ...offerCleanup(view),
        // Until it can be read, the age of such a copy shows as unknown.
        ...trackOutdatedCopies(context, view).map((task) => tasks.offer(task, () => {})),
      ]
      return Math.min(...wakeTimes) - now()
    },
    ...createCustodyRequests(context, tasks),
    ...archiveRequests,
    ...conversionRequests,
  }
}

/** Returns the function that logs the events of a view which the view before did not have. */
const createTransferLog = ({ self, table, log }: CustodyContext) => {
  const hasRunBefore = Boolean(table.get(custodyCodec.key(self))?.value)
  /** An earlier agent has logged what the first view has, except a handover that this host has missed. */
  const isUnlogged = (view: ClusterView, id: string): boolean =>
    !hasRunBefore || listDuties(view).some(({ handover }) => handover.id === id)
  let known: ReadonlyMap<string, unknown> | undefined
  return (view: ClusterView): void => {
    const events = listTransferEvents(view)
    for (const [key, { level, transfer, ...advice }] of events) {
      const isNew = known ? !known.has(key) : isUnlogged(view, transfer.id)
      // What a host learns at its start may be long past, so it logs only its own part of that.
      const isRelevant = (known && !isSyncing(view)) || [transfer.from, transfer.to].includes(self)
      if (isNew && isRelevant)
        log[level === 'warn' ? 'warn' : 'info']({ transfer: transfer.id }, formatAdvice(advice))
    }
    known = events
  }
}
