import {
  describeHandover,
  describeMove,
  findBestCopy,
  findTakeoverObstacle,
  isUnderWay,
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

export const custodyFacts = (placement: PlacementView, serviceKey: string) => {
  const { moves = [], standbys = [], handovers = [] } = placement.custody ?? {}
  const isOwn = ({ services }: { services: readonly string[] }): boolean =>
    services.includes(serviceKey)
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
