// Whether a move may begin, and whether it may go on.

import { listLinkedServices, listUsers, listVolumesOn } from '../../scheduler/custody/data-unit.ts'
import { currentGeneration } from '../../scheduler/custody/handovers.ts'
import { hasHeardFrom } from '../../scheduler/custody/holds.ts'
import { type DataMove, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { SEE_PS } from '../../scheduler/custody/volume-steps.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { isDrained } from '../../scheduler/filters.ts'
import { resolveHostId } from '../../scheduler/host-spec.ts'
import { checkSpareMember } from '../../scheduler/members/member-edits.ts'
import { hostName, volumeKey } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import { describeLoss, isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { listVolumes } from '../../views/diagnosis/custody-notes.ts'
import { checkMovable, checkTarget, chooseTarget, describeDrain } from './check-target.ts'
import type { CustodyContext } from './custody-context.ts'
import { chooseUnusedTarget, listOwnVolumes, planUnusedMove } from './plan-unused-move.ts'
import { type Obstacle, refusal } from './refusals.ts'

const MAX_FINISHED_MOVES = 10

/**
 * Records a move of the service from this host, or else of the unused volumes of its project. Without
 * `host`, it chooses one. Throws SchedulerError.
 */
export const beginMove = (
  context: CustodyContext,
  view: ClusterView,
  serviceKey: string,
  host: string | undefined,
  allowsOutage?: boolean,
): DataMove => {
  const { state } = view
  const { subject, services, volumes, obstacle } = findMoveSubject(view, serviceKey)
  const reason =
    checkMovable(state, services) ?? obstacle ?? checkSource(view, volumeNames(volumes))
  if (reason) throw refusal(`move ${subject}`, reason)
  const named = host === undefined ? undefined : resolveHostId(view, host)
  const candidates = named === undefined ? [...state.hosts.keys()] : [named]
  const { to, error } =
    services.length > 0
      ? chooseTarget(view, services, candidates)
      : chooseUnusedTarget(view, serviceKey, candidates)
  if (to === undefined) throw refusal(`move ${subject}`, checkDrain(view, named) ?? error)
  const member = view.slots.find(
    (slot) => slot.serviceKey === serviceKey && slot.owner?.host === view.self,
  )
  const shortage = member && !allowsOutage && checkSpareMember(member, view)
  if (shortage) throw refusal(`move ${subject}`, shortage)
  const generation = currentGeneration(state, volumes) + 1
  const move: DataMove = {
    id: context.newId(),
    volumes,
    generation,
    to,
    at: context.table.now(),
    phase: 'checking',
    ...(allowsOutage && { allowsOutage }),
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

/** Ending the drain helps only on another host that works. */
const checkDrain = (view: ClusterView, id: string | undefined): Obstacle | undefined =>
  id !== undefined && id !== view.self && isWorking(view, id) && isDrained(view.state, id)
    ? describeDrain(hostName(view.state, id))
    : undefined

const findMoveSubject = (view: ClusterView, serviceKey: string) => {
  const { self, state } = view
  // The record of a volume names the service that used it first, which may have been renamed since.
  const recorded = listOwnVolumes(view).filter(({ service }) => service === serviceKey)
  const services = state.services.has(serviceKey)
    ? listLinkedServices(state, [serviceKey])
    : listUsers(state, recorded)
  const volumes = listVolumesOn(state, services, self)
  const unused = volumes.length === 0 ? planUnusedMove(view, serviceKey) : undefined
  if (unused) {
    const subject = listVolumes({ volumes: volumeNames(unused.volumes) })
    return { ...unused, subject, services: [] }
  }
  if (services.length === 0)
    throw new SchedulerError('not-found', `there is no service ${serviceKey}`)
  return { subject: serviceKey, services, volumes, obstacle: undefined }
}

const checkSource = (view: ClusterView, names: readonly string[]): Obstacle | undefined => {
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
  return (
    unheard?.to && { text: `${hostName(state, unheard.to)} may have newer data`, steps: [SEE_PS] }
  )
}

/** Why a move that is under way must be given up. `wasUnused`: no service used its volumes when it began. */
export const findMoveObstacle = (
  view: ClusterView,
  { volumes, to, generation }: DataMove,
  wasUnused: boolean,
): Obstacle | undefined => {
  const { self, state } = view
  if (currentGeneration(state, volumes) >= generation) return 'its volumes were replaced meanwhile'
  const services = listUsers(state, volumes)
  const current =
    wasUnused && services.length === 0
      ? listOwnVolumes(view).filter(({ name }) => volumeNames(volumes).includes(name))
      : listVolumesOn(state, services, self)
  if (`${volumeNames(current)}` !== `${volumeNames(volumes)}`)
    return 'its services or their volumes were changed meanwhile'
  // The move itself waits a while for a host that is only away.
  const isAway = !isWorking(view, to) && (view.liveness.get(to) ?? 'left') !== 'left'
  const unfit = !isAway && checkTarget(view, services, self, to)
  return unfit ? `${hostName(state, to)} ${unfit}` : checkMovable(state, services)
}
