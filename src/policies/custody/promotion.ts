// Gives the name of a volume to a copy that this host keeps for another.

import { listUsers, listVolumesOn } from '../../scheduler/custody/data-unit.ts'
import { type Handover, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { type HostedSeries, listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { handoverCodec } from '../../scheduler/records/kinds.ts'
import { hostName, volumeKey } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { checkMovable, checkTarget } from './check-target.ts'
import type { CustodyContext } from './custody-context.ts'
import { overlap } from './plan-standby.ts'

/** The series `id`, if its copy on this host may take over. Throws SchedulerError. */
export const requirePromotable = (view: ClusterView, id: string): HostedSeries => {
  const series = listCurrentSeries(view.state).find(
    (each) => each.id === id && each.to === view.self,
  )
  if (!series)
    throw new SchedulerError('not-found', 'this host has no current standby copy of that')
  const obstacle = findPromotionObstacle(view, series)
  if (obstacle) throw new SchedulerError('conflict', `cannot promote the copy: ${obstacle}`)
  return series
}

const findPromotionObstacle = (
  view: ClusterView,
  { from, volumes }: HostedSeries,
): string | undefined => {
  const { self, state, liveness } = view
  const [name, services] = [hostName(state, from), listUsers(state, volumes)]
  const records = volumes.flatMap((volume) => state.volumes.get(volumeKey(from, volume.name)) ?? [])
  if (liveness.get(from) === 'unattended')
    return `the service still runs on ${name}, whose node is stopped; start that node, or switch ${name} off`
  if (!isDown(liveness.get(from)) && !records.some(isLost))
    return `${name} is not lost; to lose nothing: serfnode move ${services[0]} ${hostName(state, self)}`
  const missing = listVolumesOn(state, services, from).find(
    (each) => !volumeNames(volumes).includes(each.name),
  )
  if (missing) return `it lacks the volume ${missing.name}, which was added later`
  const unfit = checkTarget(view, services, from, self)
  return unfit ? `${hostName(state, self)} ${unfit}` : checkMovable(state, services)
}

/**
 * The lost host may have committed a move that nobody here knows of, and at its return that would undo
 * all that was written since the promotion. So its generation is skipped, unless this side has no
 * majority and the move may be serving on the other.
 */
const chooseGeneration = (
  { state, liveness }: ClusterView,
  { from, generation, volumes }: HostedSeries,
): number => {
  const move = state.custody.hosts
    .get(from)
    ?.moves.find((each) => isUnfinished(each) && overlap(each.volumes, volumes))
  const targets = move ? [move.to] : [...liveness.keys()].filter((id) => id !== from)
  const yieldsToMove = quorumMargin(liveness) <= 0 && targets.some((id) => isDown(liveness.get(id)))
  return generation + (yieldsToMove ? 1 : 2)
}

const VIEW_TIMEOUT_MS = 60_000

/** Resolves to the id of the handover. */
export const promote = async (
  context: CustodyContext,
  series: HostedSeries,
  signal: AbortSignal,
): Promise<string> => {
  const { table, self: to } = context
  // The disk may have a later copy than the records know.
  const takenAt = await context.driver.claimCopy(series.id, volumeNames(series.volumes))
  if (takenAt === undefined || takenAt < (series.copy?.takenAt ?? 0))
    throw new SchedulerError('conflict', 'the standby copy is incomplete or gone')
  // A full disk has to fail the promotion now, while it can be refused.
  await table.save()
  const view = await context.until(() => true, {
    what: 'the scheduler',
    timeoutMs: VIEW_TIMEOUT_MS,
    signal,
  })
  const { from, volumes } = requirePromotable(view, series.id)
  if (context.own().promotions?.some(({ copy }) => copy?.series === series.id))
    throw new SchedulerError('conflict', 'the copy is already being promoted')
  const [id, copy] = [context.newId(), { series: series.id, takenAt }]
  const handover: Handover = {
    id,
    volumes,
    generation: chooseGeneration(view, series),
    from,
    to,
    at: table.now(),
    via: 'promotion',
    copy,
  }
  context.edit(({ promotions = [] }) => ({ promotions: [...promotions, handover] }))
  await commitPromotion(context, handover)
  return id
}

/** If only a peer kept the handover through a power cut, this host would let the old one serve again. */
export const commitPromotion = async (
  { table, edit }: CustodyContext,
  handover: Handover,
): Promise<void> => {
  await table.save()
  updateRecord(table, handoverCodec, handover.id, handover)
  edit(({ promotions = [] }) => ({ promotions: promotions.filter(({ id }) => id !== handover.id) }))
}
