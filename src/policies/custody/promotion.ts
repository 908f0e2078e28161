// Gives the name of a volume to a standby copy or a superseded volume on this host.

import { isDeepStrictEqual } from 'node:util'
import { shellQuote } from '../../lib/strings.ts'
import { listSpecs } from '../../scheduler/custody/data-unit.ts'
import { currentGeneration, findOpenHandover } from '../../scheduler/custody/handovers.ts'
import { type Handover, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { listStoredCopies, type StoredCopy } from '../../scheduler/custody/stored-copies.ts'
import { SEE_PS, toHostRemovalStep } from '../../scheduler/custody/volume-steps.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { adviseOnEngine, isDegraded } from '../../scheduler/health/host-health.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { handoverCodec } from '../../scheduler/records/kinds.ts'
import { type ClusterState, hostName, volumeKey } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { withPathsOfHost } from '../../spec/service/mounted-paths.ts'
import { copyName } from '../../spec/service/volume-copies.ts'
import { describeMissingImage, findTakeoverObstacle } from './check-takeover.ts'
import type { CustodyContext } from './custody-context.ts'
import { overlap } from './plan-standby.ts'
import { type Obstacle, refusal } from './refusals.ts'

export type PromotionRequest = {
  /** That of a `StoredCopy`. */
  id: string
  /** One of its volumes, in case they belong to unrelated services by now. */
  volume?: string | undefined
  /** Also if the current data is not lost. */
  replace?: boolean | undefined
  /** No user has asked for it. */
  isFailover?: boolean
}

const refuse = (reason: Obstacle, code = 'other') => refusal('promote the copy', reason, code)

/** The copy on this host, if it may take over. Throws SchedulerError. */
export const requirePromotable = (
  view: ClusterView,
  { id, volume, replace = false }: PromotionRequest,
): StoredCopy => {
  const copy = listStoredCopies(view.state).find(
    (each) =>
      each.id === id &&
      each.to === view.self &&
      each.services.length > 0 &&
      each.volumes.some(({ name }) => name === (volume ?? name)),
  )
  if (!copy)
    throw new SchedulerError('not-found', 'this host has no such copy for a deployed service')
  const conflict = checkTransfers(view, copy) ?? checkCurrentHost(view, copy, replace)
  if (conflict) throw refuse(conflict)
  const obstacle = findTakeoverObstacle(view, copy)
  if (obstacle) throw refuse(obstacle.reason, obstacle.code)
  return copy
}

const checkTransfers = (view: ClusterView, copy: StoredCopy): Obstacle | undefined => {
  const { self, state, liveness } = view
  const { id, from, volumes, services } = copy
  const [open] = volumes.flatMap(({ name }) => findOpenHandover(state, name, from) ?? [])
  const { promotions = [] } = state.custody.hosts.get(self) ?? {}
  if (open?.copy?.series === id || promotions.some((each) => overlap(each.volumes, volumes)))
    return { text: 'its volumes are already being replaced', steps: [SEE_PS] }
  if (liveness.get(from) === 'up' && findMove(state, copy))
    return {
      text: 'its volumes are being moved',
      steps: [{ text: 'to give that up', command: `serfnode move --cancel ${services[0]}` }],
    }
  const name = hostName(state, from)
  return open?.via === 'move' && isDown(liveness.get(from)) && liveness.get(open.from) === 'up'
    ? {
        text: `${hostName(state, open.from)} still has the data that was moving to ${name}`,
        steps: [toHostRemovalStep(`if ${name} is gone for good, this starts on it`, name)],
      }
    : undefined
}

const checkCurrentHost = (
  { self, state, liveness }: ClusterView,
  { id, role, from, volumes, services }: StoredCopy,
  replace: boolean,
): Obstacle | undefined => {
  const name = hostName(state, from)
  if (liveness.get(from) === 'unattended')
    return `the service still runs on ${name}, whose node is stopped; start that node, or switch ${name} off`
  const records = volumes.flatMap((volume) => state.volumes.get(volumeKey(from, volume.name)) ?? [])
  if (isDown(liveness.get(from) ?? 'left') || records.some(isLost)) return undefined
  if (isDegraded(state, from))
    return `the service may still run on ${name}, whose Docker engine does not answer; ${adviseOnEngine(state.hosts.get(from)?.overload)}, or switch ${name} off`
  if (replace) return undefined
  const move = {
    text: 'to lose nothing',
    command: `serfnode move ${services[0]} ${shellQuote(hostName(state, self))}`,
  }
  const older = {
    text: `to go back to older data, add: --copy ${copyName(volumes[0]?.name ?? '', role, id)}`,
  }
  return { text: `${name} is not lost`, steps: from === self ? [older] : [move, older] }
}

type CurrentData = Pick<Handover, 'from' | 'volumes'>

export const findMove = ({ custody }: ClusterState, { from, volumes }: CurrentData) =>
  custody.hosts
    .get(from)
    ?.moves.find((each) => isUnfinished(each) && overlap(each.volumes, volumes))

/**
 * The lost host may have committed a move that nobody here knows of, and at its return that would undo
 * all that was written since the promotion. So its generation is skipped, unless this side has no
 * majority and the move may be serving on the other.
 */
export const chooseGeneration = ({ state, liveness }: ClusterView, data: CurrentData): number => {
  const move = findMove(state, data)
  const targets = move ? [move.to] : [...liveness.keys()].filter((id) => id !== data.from)
  const yieldsToMove = quorumMargin(liveness) <= 0 && targets.some((id) => isDown(liveness.get(id)))
  return currentGeneration(state, data.volumes) + (yieldsToMove ? 1 : 2)
}

const VIEW_TIMEOUT_MS = 60_000

/** Resolves to the id of the handover. If it rejects, it has changed nothing. */
export const promote = async (
  context: CustodyContext,
  before: ClusterView,
  request: PromotionRequest,
  signal: AbortSignal,
): Promise<string> => {
  const { table, self: to } = context
  const stored = requirePromotable(before, request)
  const { from, volumes } = stored
  const copy = await prepareCopy(context, before, stored)
  const view = await context.until(() => true, {
    what: 'the scheduler',
    timeoutMs: VIEW_TIMEOUT_MS,
    signal,
  })
  const isUnchanged =
    isDeepStrictEqual(requirePromotable(view, request).volumes, volumes) &&
    currentGeneration(view.state, volumes) === currentGeneration(before.state, volumes)
  if (!isUnchanged) throw refuse({ text: 'its volumes were replaced meanwhile', steps: [SEE_PS] })
  const handover: Handover = {
    id: context.newId(),
    volumes,
    generation: chooseGeneration(view, stored),
    from,
    to,
    at: table.now(),
    via: 'promotion',
    isFailover: request.isFailover ?? false,
    copy,
  }
  context.edit(({ promotions = [] }) => ({ promotions: [...promotions, handover] }))
  await commitPromotion(context, handover).catch(() => {
    // A peer may have the decision, so it stands. The custodian repeats the commit and reports its error.
  })
  return handover.id
}

/** Asks the engine and the disk, since the records may be seconds behind them. */
const prepareCopy = async (
  { driver, table }: CustodyContext,
  { state }: ClusterView,
  { id, role, to, volumes, services, takenAt: recorded = 0, isFinal }: StoredCopy,
): Promise<Handover['copy']> => {
  const names = volumeNames(volumes)
  const specs = listSpecs(state, services).map((spec) => withPathsOfHost(spec, to))
  const image = await driver.findMissingImage(specs)
  if (image) throw refuse(describeMissingImage(hostName(state, to), image))
  await table.save()
  await driver.assertInstallable(
    names,
    names.map((name) => copyName(name, role, id)),
  )
  if (role === 'superseded')
    return { series: id, takenAt: Math.floor(recorded), isSuperseded: true }
  // This comes last, so that a host which is alive has no time to replace the copy.
  const takenAt = await driver.claimCopy(id, names)
  if (takenAt === undefined || takenAt < recorded)
    throw refuse({
      text: 'it is incomplete or gone',
      steps: [{ text: 'see what else there is', command: 'serfnode volume ls' }],
    })
  return { series: id, takenAt, isFinal: isFinal && takenAt === recorded }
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
