// Whether a move may begin, and whether it may go on.
import { listLinkedServices, listUsers, listVolumesOn } from '../../scheduler/custody/data-unit.ts'
import { currentGeneration } from '../../scheduler/custody/handovers.ts'
import { hasHeardFrom } from '../../scheduler/custody/holds.ts'
import { type DataMove, isUnfinished, volumeNames } from '../../scheduler/custody/records.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { resolveHostId } from '../../scheduler/host-spec.ts'
import { hostName, volumeKey } from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import { describeLoss, isLost } from '../../scheduler/volumes/lost-volumes.ts'
import { checkMovable, checkTarget, chooseTarget } from './check-target.ts'
import type { CustodyContext } from './custody-context.ts'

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
  // The move itself waits a while for a host that is only away.
  const isAway = !isWorking(view, to) && (view.liveness.get(to) ?? 'left') !== 'left'
  const unfit = !isAway && checkTarget(view, services, self, to)
  return unfit ? `${hostName(state, to)} ${unfit}` : checkMovable(state, services)
}
