import type { LivenessMap } from './presence.ts'
import type { Slot } from './slots.ts'
import type { ClusterState } from './work.ts'

/** The cluster as the host `self` sees it at one moment. */
export type ClusterView = {
  self: string
  work: ClusterState
  presence: LivenessMap
  slots: readonly Slot[]
}
