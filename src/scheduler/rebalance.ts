// `serfnode rebalance`. The scheduler never moves a running replica just to even out the load, so a
// user asks for that. Stateful replicas stay with their data, and those that share namespaces stay too.

import type { Table } from '../cluster/store/table.ts'
import { checkCapacity, checkConstraints } from './filters.ts'
import { isDegraded, isLowOnDisk } from './health/host-health.ts'
import { checkRejection } from './health/rejections.ts'
import { listOriginHosts } from './mounted-paths.ts'
import { putRecord } from './records/define-record.ts'
import { moveCodec } from './records/kinds.ts'
import { bySpread, computeLoads, type HostLoads, type HostScore, scoreHost } from './scoring.ts'
import { type Claimant, isAtRest, type Slot } from './slots.ts'
import type { MoveRequest } from './state.ts'
import type { ClusterView } from './view.ts'

type MoveGoal = (from: HostScore, to: HostScore) => boolean

const spreadsService: MoveGoal = (from, to) => from.serviceReplicas - to.serviceReplicas >= 2

/** Does not spread the service any worse. */
const evensOutHosts: MoveGoal = (from, to) =>
  spreadsService(from, to) ||
  (from.totalReplicas - to.totalReplicas >= 2 && from.serviceReplicas > to.serviceReplicas)

export const rebalance = (table: Table, view: ClusterView): void => {
  for (const [key, move] of planRebalance(view)) putRecord(table, moveCodec, key, move)
}

/** The moves, by replica key, that first spread each service and then even out the hosts. */
export const planRebalance = (view: ClusterView): Map<string, MoveRequest> => {
  const loads = computeLoads(view.slots)
  const moves = new Map<string, MoveRequest>()
  // Replicas of the fullest host come first: one move may then serve both goals.
  const hostLoad = ({ owner }: Slot): number => (owner ? loads.get(owner.host).replicas : 0)
  const slots = view.slots.toReversed().sort((a, b) => hostLoad(b) - hostLoad(a))

  for (const isWorthMoving of [spreadsService, evensOutHosts]) {
    for (const slot of slots) {
      const { key, owner } = slot
      if (!owner || moves.has(key) || !isMovable(slot, owner)) continue
      if (listOriginHosts(slot.service.spec).includes(owner.host)) continue
      const destination = findLeastLoadedHost(slot, loads, view)
      if (!destination || !isWorthMoving(scoreHost(owner.host, slot, loads), destination)) continue
      loads.remove(owner.host, slot)
      loads.add(destination.hostId, slot)
      moves.set(key, { claimedAt: owner.claim.claimedAt, to: destination.hostId })
    }
  }
  return moves
}

export const isMovable = (
  { globalHost, service, run, group }: Slot,
  { claim, eviction }: Claimant,
): boolean =>
  !globalHost &&
  !run &&
  !group &&
  eviction === undefined &&
  !service.spec.placement.has_data &&
  !isAtRest(claim, service)

const findLeastLoadedHost = (
  slot: Slot,
  loads: HostLoads,
  { state, liveness }: ClusterView,
): HostScore | undefined => {
  const { serviceKey, service } = slot
  return [...state.hosts]
    .filter(
      ([id, host]) =>
        liveness.get(id) === 'up' &&
        !isDegraded(state, id) &&
        !isLowOnDisk(state, id) &&
        !checkRejection(slot, id, state) &&
        !checkConstraints(service, id, state) &&
        !checkCapacity({ serviceKey, service, host, load: loads.get(id) }),
    )
    .map(([id]) => scoreHost(id, slot, loads))
    .sort(bySpread)[0]
}
