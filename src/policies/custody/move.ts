// A move, which the host that has the data drives. Any failure before the phase `committing` starts
// the services here again. From then on it can only be finished.
import { describeError } from '../../lib/errors.ts'
import {
  listLinkedServices,
  listSpecs,
  listUsers,
  listVolumesOn,
} from '../../scheduler/custody/data-unit.ts'
import { currentGeneration } from '../../scheduler/custody/handovers.ts'
import { hasHeardFrom } from '../../scheduler/custody/holds.ts'
import { type DataMove, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { resolveHostId } from '../../scheduler/host-spec.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { handoverCodec } from '../../scheduler/records/kinds.ts'
import { hostName, volumeKey } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { describeLoss, isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { checkMovable, checkTarget, chooseTarget } from './check-target.ts'
import { type CustodyContext, untilJobsEnd, untilStopped } from './custody-context.ts'
import type { MoveSession } from './volume-driver.ts'

const MAX_LIVE_PASSES = 5
/** The last pass would not get noticeably shorter than this. */
const SHORT_PASS_MS = 2_000
const PROGRESS_INTERVAL_MS = 1_000
const MAX_FINISHED_MOVES = 10

/** Records a move of the service from this host. Without `host`, it chooses one. Throws SchedulerError. */
export const beginMove = (
  context: CustodyContext,
  view: ClusterView,
  serviceKey: string,
  host: string | undefined,
): DataMove => {
  const { self, state } = view
  const refuse = (reason: string) =>
    new SchedulerError('conflict', `cannot move ${serviceKey}: ${reason}`)
  if (!state.services.has(serviceKey))
    throw new SchedulerError('not-found', `there is no service ${serviceKey}`)
  const services = listLinkedServices(state, [serviceKey])
  const volumes = listVolumesOn(state, services, self)
  const obstacle = checkMovable(state, services) ?? checkSource(view, volumeNames(volumes))
  if (obstacle) throw refuse(obstacle)
  const { to, error } = chooseTarget(
    view,
    services,
    host === undefined ? [...state.hosts.keys()] : [resolveHostId(view, host)],
  )
  if (to === undefined) throw refuse(error)
  const generation = currentGeneration(state, volumes) + 1
  const move: DataMove = {
    id: context.newId(),
    volumes,
    generation,
    to,
    at: context.table.now(),
    phase: 'checking',
  }
  context.edit(({ moves }) => ({
    moves: [
      ...moves.filter(
        (each, index) => isUnfinished(each) || index >= moves.length - MAX_FINISHED_MOVES,
      ),
      move,
    ],
  }))
  return move
}

const checkSource = (view: ClusterView, names: readonly string[]): string | undefined => {
  const { self, state } = view
  const records = names.flatMap((name) => state.volumes.get(volumeKey(self, name)) ?? [])
  const lost = records.find(isLost)
  if (lost) return describeLoss(lost, state)
  if (names.length === 0)
    return `it has no volume on ${hostName(state, self)}; a service without data moves by a constraint, a drain or rebalance`
  const overlaps = ({ volumes }: Pick<DataMove, 'volumes'>) =>
    volumes.some(({ name }) => names.includes(name))
  const { moves = [], standbys = [] } = state.custody.hosts.get(self) ?? {}
  const other = moves.filter(isUnfinished).find(overlaps)
  if (other) return `it is already moving to ${hostName(state, other.to)}`
  const unheard = standbys.filter(overlaps).find((series) => !hasHeardFrom(view, self, series))
  return unheard?.to && `${hostName(state, unheard.to)} may have newer data; see: serfnode ps`
}

/** Why a move that is under way must be given up. */
export const findMoveObstacle = (
  view: ClusterView,
  { volumes, to, generation }: DataMove,
): string | undefined => {
  const { self, state } = view
  if (currentGeneration(state, volumes) >= generation) return 'its volumes were replaced meanwhile'
  const services = listUsers(state, volumes)
  if (`${volumeNames(listVolumesOn(state, services, self))}` !== `${volumeNames(volumes)}`)
    return 'its services or their volumes were changed meanwhile'
  const unfit = checkTarget(view, services, self, to)
  return unfit ? `${hostName(state, to)} ${unfit}` : checkMovable(state, services)
}

export const updateMove = (
  { edit }: CustodyContext,
  id: string,
  changes: Partial<DataMove>,
): void =>
  edit(({ moves }) => ({
    moves: moves.map((move) => (move.id === id ? { ...move, ...changes } : move)),
  }))

export const runMove = async (
  context: CustodyContext,
  view: ClusterView,
  move: DataMove,
  signal: AbortSignal,
): Promise<void> => {
  const { id, to, volumes } = move
  let session: MoveSession | undefined
  try {
    // After a power cut, only this record has the half copy deleted.
    await context.table.save()
    const specs = listSpecs(view.state, listUsers(view.state, volumes))
    session = await context.driver.openMove(
      { id, to, volumes: volumeNames(volumes), specs },
      signal,
    )
    await copyLive(context, id, session)
    await untilJobsEnd(context, volumes, signal)
    updateMove(context, id, { phase: 'stopping' })
    await context.table.save()
    await untilStopped(context, volumes, signal)
    await session.pass({ isLast: true, onProgress: () => {} })
    signal.throwIfAborted()
    updateMove(context, id, { phase: 'committing' })
  } catch (error) {
    const reason = signal.aborted ? signal.reason : error
    // Otherwise the node is stopping, and the next one finds the move interrupted.
    if (!context.signal.aborted)
      updateMove(context, id, { phase: 'failed', error: describeError(reason) })
  }
  // The services must not wait for a host that may be dead.
  void session?.close()
}

/** Repeats while the passes get clearly shorter. */
const copyLive = async (
  context: CustodyContext,
  id: string,
  { pass: send, totalBytes }: MoveSession,
): Promise<void> => {
  const { now } = context
  for (let pass = 1, previousMs = Number.POSITIVE_INFINITY; pass <= MAX_LIVE_PASSES; pass++) {
    const startedAt = now()
    let reportedAt = startedAt
    const onProgress = (sentBytes: number): void => {
      if (now() - reportedAt < PROGRESS_INTERVAL_MS) return
      reportedAt = now()
      updateMove(context, id, { sentBytes })
    }
    updateMove(context, id, { phase: 'copying', pass, totalBytes, sentBytes: 0 })
    await send({ isLast: false, onProgress })
    const elapsedMs = now() - startedAt
    if (elapsedMs < SHORT_PASS_MS || elapsedMs > 0.7 * previousMs) return
    previousMs = elapsedMs
  }
}

/** The decision is on this host's disk before another can act on it. */
export const commitMove = async (
  context: CustodyContext,
  { id, volumes, generation, to, at }: DataMove,
): Promise<void> => {
  const { table, self: from } = context
  await table.save()
  updateRecord(table, handoverCodec, id, { id, volumes, generation, from, to, at, via: 'move' })
  updateMove(context, id, { phase: 'done', error: undefined })
}
