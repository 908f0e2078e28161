// What a host knows of a replica. `ps`, the catalog and the timeline all start from this, and differ
// in how much they believe of a host that does not answer.
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import type { LivenessMap } from '../scheduler/liveness.ts'
import { isOwnerUp, type Slot, trustedReport } from '../scheduler/slots.ts'
import { taskState } from '../spec/task/task-state.ts'

export type ReplicaState = {
  /** The latest one, as far as it can be trusted. */
  report?: ReplicaReport | undefined
  /** The word of `taskState` for its newest container. */
  state?: string
  /** `report` comes from a host that is up, and not from an absent one or from a run log. */
  isLive: boolean
  /** It is ready, or its predecessor is. */
  isReady: boolean
  /** Instead of `report`: the last word of a host that does not answer, which may be out of date. */
  staleReport?: ReplicaReport | undefined
}

/** That a replica has ended or waits stays true while its host is away. That it serves does not. */
export const deriveReplicaState = (slot: Slot, liveness: LivenessMap): ReplicaState => {
  const claimed = slot.owner?.claim.report
  const report = trustedReport(slot, liveness)
  if (!report) return { isLive: false, isReady: false, staleReport: claimed }
  return {
    report,
    state: taskState(report.status),
    isLive: claimed !== undefined && isOwnerUp(slot, liveness),
    isReady: report.isReady || report.serves === 'ready',
  }
}

/**
 * The catalog's rule for a host that does not answer but is not down yet. Its node may just be
 * restarting while its replicas serve, so no route is withdrawn and no event is emitted.
 */
export const trustSuspectHost = ({
  report,
  staleReport,
}: ReplicaState): ReplicaReport | undefined => report ?? staleReport
