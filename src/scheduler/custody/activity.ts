// Whether the services of some volumes are at work on a host, as far as its record tells.
import { replicaService } from '../../lib/replica-key.ts'
import { isSuspended } from '../../spec/service/service-spec.ts'
import { isFinalState } from '../../spec/task/status.ts'
import type { ClusterView } from '../view.ts'
import { listSpecs, listUsers } from './data-unit.ts'
import { usesVolume } from './handovers.ts'
import type { DataVolume } from './records.ts'

type Activity = {
  /** No service runs or is about to. Where there are only jobs, none is scheduled. */
  isStopped: boolean
  /** Nor does a job run. */
  isIdle: boolean
  /** When a replica that is still stopped last ran, in Unix ms of that host. 0 without one. */
  lastStopAt: number
}

export const findActivity = (
  { state }: Pick<ClusterView, 'state'>,
  hostId: string,
  volumes: readonly DataVolume[],
): Activity => {
  // A replica that was scaled away has no slot, but keeps its claim for as long as its container.
  const replicas = Object.entries(state.hosts.get(hostId)?.claims ?? {}).flatMap(
    ([key, { report }]) => {
      const service = state.services.get(replicaService(key))
      const isUser = service && volumes.some((volume) => usesVolume({ key, service }, volume))
      return isUser ? { isJob: service.spec.is_job, status: report?.status } : []
    },
  )
  const specs = listSpecs(state, listUsers(state, volumes))
  const isScheduled =
    specs.every(({ is_job }) => is_job) && specs.some((spec) => spec.schedule && !isSuspended(spec))
  const working = replicas.filter(({ status }) => !isFinalState(status?.state))
  const stops = replicas.map(({ isJob, status }) =>
    !isJob && status?.state === 'stopped' ? Date.parse(status.since) || 0 : 0,
  )
  return {
    isStopped: !isScheduled && working.every(({ isJob }) => isJob),
    isIdle: !isScheduled && working.length === 0,
    lastStopAt: Math.max(0, ...stops),
  }
}
