// Up to 1.1.0, for running hosts. Such a host does not confirm a change of protection.
import { hasHeardFrom } from '../../../scheduler/custody/holds.ts'
import type { DataVolume } from '../../../scheduler/custody/records.ts'
import { recordsProtection } from '../../../scheduler/legacy/custody/spec-protection.ts'
import type { ClusterView } from '../../../scheduler/view.ts'

/** By this time the host has the records, or is seen to be away. */
const DELAY_MS = 30_000

/** Whether such a host counts as having heard of the change. Undefined for a host that confirms it. */
export const presumeHeardOf = (
  view: ClusterView,
  hostId: string,
  { volume, at }: { volume: DataVolume; at: number },
  clock: number,
): boolean | undefined => {
  if (recordsProtection(view.state, hostId)) return undefined
  return (
    view.liveness.get(hostId) === 'up' &&
    clock >= at + DELAY_MS &&
    hasHeardFrom(view, view.self, { to: hostId, volumes: [volume] })
  )
}
