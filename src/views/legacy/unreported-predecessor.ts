// Up to 1.0.0, for running hosts. During an update, such a host reports that a container serves, but
// describes only the one that is to replace it.
import type { ReplicaReport } from '../../runtime/replicas/replica-report.ts'
import type { ServiceRecord } from '../../scheduler/state.ts'
import type { TaskStatus } from '../../spec/task/status.ts'

/** A rule of `diagnoseReplica`. */
export const servedByUnreported = <Host>(
  {
    host: id,
    status,
    ready,
  }: { host?: string | undefined; status?: TaskStatus | undefined; ready: boolean },
  findHost: (id: string | undefined) => Host,
) => {
  if (!ready || !status || status.state === 'running' || status.state === 'done') return undefined
  const host = findHost(id)
  return { state: 'running', host, successor: { host, status, waitingFor: status.waiting_for } }
}

/** For a report that names no version, because the new one has no container yet. */
export const guessServingVersion = (
  { rollbackTarget }: ServiceRecord,
  report: ReplicaReport | undefined,
): string | undefined => (report?.serves ? rollbackTarget?.version : undefined)
