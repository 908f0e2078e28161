import type { TaskStatus } from '../../spec/task/status.ts'
import { LABEL } from '../labels.ts'
import type { ObservedReplicas } from './observed-replicas.ts'
import { replicaKey } from './rollout.ts'

/** Why a version does not run. */
export type ReplicaFailure = { version: string; reason: string; lines: readonly string[] }

/** How a replica is on one host, where it may have two containers during an update. */
export type ReplicaReport = {
  /** Of its newest container, which the next three are about; empty while it has none. */
  version: string
  hasRun: boolean
  /** It may get connections, or has done its work. */
  isReady: boolean
  status: TaskStatus
  /** The best that any of its containers does for connections. */
  serves?: 'ready' | 'runs'
  trouble?: ReplicaFailure
}

/** The replicas that were seen, by their keys. */
export const toReplicaReports = ({
  rollout,
  replicas,
}: ObservedReplicas): Map<string, ReplicaReport> => {
  const copies = new Map<string, ReplicaReport>()
  // The wanted container of a replica comes first.
  for (const replica of rollout.replicas) {
    const seen = replicas.get(replica.id)
    if (!seen) continue
    const { status, container, isReady, hasRun, trouble } = seen
    const lines = status.last_lines ?? []
    const copy = copies.get(replicaKey(replica)) ?? {
      version: container?.Config.Labels[LABEL.spec] ?? '',
      hasRun,
      isReady,
      status,
      ...(replica.as === 'wanted' &&
        trouble !== undefined && {
          trouble: { version: replica.spec.version, reason: trouble, lines },
        }),
    }
    if (container?.State.Running && replica.as !== 'drain' && copy.serves !== 'ready') {
      copy.serves = isReady ? 'ready' : 'runs'
    }
    copies.set(replicaKey(replica), copy)
  }
  return copies
}
