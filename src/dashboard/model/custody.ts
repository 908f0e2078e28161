import type { NextStep } from '../../lib/steps.ts'
import {
  describeHandover,
  describeMove,
  findBestCopy,
  findTakeoverObstacle,
  isUnderWay,
  listStandbySteps,
  nameOfHost,
} from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { DashboardItem } from '../protocol.ts'
import { joinReasons } from './item-status.ts'

export const findStandby = (
  placement: PlacementView,
  serviceKey: string,
): DashboardItem['standby'] => {
  const { to, copy } = findBestCopy(placement, serviceKey) ?? {}
  return copy && { host: nameOfHost(placement, to), taken: copy.taken }
}

const uses =
  (serviceKey: string) =>
  ({ services }: { services: readonly string[] }): boolean =>
    services.includes(serviceKey)

export const custodyFacts = (placement: PlacementView, serviceKey: string) => {
  const { moves = [], standbys = [], handovers = [] } = placement.custody ?? {}
  const isOwn = uses(serviceKey)
  const standby = findBestCopy(placement, serviceKey)
  return {
    Data: joinReasons([
      ...moves.filter(isOwn).map((move) => isUnderWay(move) && describeMove(move, placement)),
      ...handovers
        .filter(isOwn)
        .map((each) => each.kept.length > 0 && describeHandover(each, placement)),
    ]),
    'No new copy': standbys.findLast(isOwn)?.error,
    'No takeover': standby && findTakeoverObstacle(standby, placement),
  }
}

/** What to do about those facts. */
export const listCustodySteps = (placement: PlacementView, serviceKey: string): NextStep[] => {
  const { standbys = [], handovers = [] } = placement.custody ?? {}
  const standby = standbys.findLast(uses(serviceKey))
  return [
    ...handovers.filter(uses(serviceKey)).flatMap(({ steps }) => steps ?? []),
    ...(standby ? listStandbySteps(standby, placement) : []),
  ]
}
