// What the holds, and the copies on their way here, change in this host's assignments.

import { memoizeByKey } from '../../lib/memoize.ts'
import type { ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import { mayStop } from '../members/planned-stops.ts'
import { isAtRest, type Slot } from '../slots.ts'
import type { ClusterState } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { listUsers } from './data-unit.ts'
import { findDataHold } from './holds.ts'
import { isUnfinished } from './records.ts'
import { listStoredCopies } from './stored-copies.ts'

/** Applies the holds, and has the image fetched for a service of which this host has a copy, or is getting one. */
export const withDataHolds = (
  assignment: ServiceAssignment,
  serviceKey: string,
  slots: readonly Slot[],
  view: ClusterView,
): ServiceAssignment => {
  const { self, state } = view
  let result = listExpected(state, self).includes(serviceKey)
    ? { ...assignment, prefetchesImage: true }
    : assignment
  for (const slot of slots) {
    const claim = state.hosts.get(self)?.claims[slot.key]
    const hold =
      claim && findDataHold(slot, self, view, !slot.service.spec.members || mayStop(slot, view))
    if (!hold) continue
    // A replica at rest must stay so, and a job is left to finish.
    const stops = hold.stops && !slot.run && !isAtRest(claim, slot.service)
    result = stops
      ? {
          ...result,
          numbers: result.numbers.filter((number) => number !== slot.number),
          stopsAtOnce: true,
        }
      : { ...result, waitingFor: { ...result.waitingFor, [slot.number]: [hold.awaits] } }
  }
  return result
}

const listExpected = memoizeByKey((state: ClusterState, self: string): string[] =>
  [
    ...[...state.custody.hosts.values()].flatMap(({ moves, standbys }) => [
      ...moves.filter(isUnfinished),
      ...standbys,
    ]),
    ...listStoredCopies(state).filter(({ lacks }) => !lacks),
  ].flatMap(({ to, volumes }) => (to === self ? listUsers(state, volumes) : [])),
)
