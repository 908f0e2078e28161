import type { LivenessMap } from './liveness.ts'
import type { Slot } from './slots.ts'
import type { ClusterState } from './state.ts'

/** The cluster as the host `self` sees it at one moment. */
export type ClusterView = {
  self: string
  work: ClusterState
  presence: LivenessMap
  slots: readonly Slot[]
}
