// Adjusts a host's assignment for a service with members: whether the local member runs, may be
// updated, and may create the service's data.

import type { ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import { isStopped, type Slot } from '../slots.ts'
import type { ClusterView } from '../view.ts'
import { isFounding } from './founding.ts'
import { isDueForUpdate, mayStop, seemsReady } from './planned-stops.ts'
import { isDrainedOff } from './ready-members.ts'

export const withMember = (
  assignment: ServiceAssignment,
  slots: readonly Slot[],
  view: ClusterView,
): ServiceAssignment => {
  const { spec, numbers } = assignment
  if (!spec.members) return assignment
  const own = slots.filter(({ number }) => numbers.includes(number))
  const isStoppedByDrain = (slot: Slot): boolean =>
    isDrainedOff(slot, view.state) &&
    // Without a container, it would no longer be known that a user has stopped it.
    !isStopped(slot) &&
    (view.state.hostSpecs.get(view.self)?.allowsOutage === true || mayStop(slot, view))
  const mayUpdate = (slot: Slot): boolean =>
    !seemsReady(slot) ||
    (isDueForUpdate(slot, view) && (spec.members?.allows_outage === true || mayStop(slot, view)))
  const { updateUpTo: _, ...rest } = assignment
  return {
    ...rest,
    numbers: own.filter((slot) => !isStoppedByDrain(slot)).map(({ number }) => number),
    keeps: own.filter((slot) => !mayUpdate(slot)).map(({ number }) => number),
    isFounding: isFounding(spec, view.state),
    // A primary would get all connections until it stops, however long it drained.
    stopsAtOnce: spec.primary !== undefined,
  }
}
