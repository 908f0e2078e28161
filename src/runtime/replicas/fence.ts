// Ends the containers of replicas by their deadlines. It runs beside the reconciler, whose stop may
// wait for a hook, or may have begun with a long grace period before there was a deadline.
import { describeError } from '../../lib/errors.ts'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import { replicaKeyOfId } from '../../lib/replica-key.ts'
import { monotonicNow, pause } from '../../lib/time.ts'
import { LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S } from '../remove-container.ts'
import type { SuperviseReplicasOptions } from './supervise-options.ts'

/** The engine starts a container again if it is killed during a restart. */
const POLL_MS = 500

type FenceOptions = Pick<SuperviseReplicasOptions, 'docker' | 'log' | 'signal'>

export const createFence = ({ docker, log, signal }: FenceOptions, now = monotonicNow) => {
  let deadlines: ReadonlyMap<string, number> = new Map()
  /** Many programs abort their shutdown at a second stop signal. */
  const stopping = new Set<string>()

  const secondsLeft = (taskId = ''): number =>
    Math.max(0, Math.ceil(((deadlines.get(replicaKeyOfId(taskId)) ?? Infinity) - now()) / 1000))
  const warn = (error: unknown): void =>
    log.warn({ error: describeError(error) }, 'could not end a replica in a minority')
  const stopContainer: typeof docker.stopContainer = (id, options) => {
    stopping.add(id)
    return docker.stopContainer(id, options).finally(() => stopping.delete(id))
  }

  const enforce = async (): Promise<void> => {
    const containers = await docker.listContainers({ all: true, labels: [LABEL.replica] })
    for (const { Id, Labels, State } of containers) {
      const timeoutS = secondsLeft(Labels[LABEL.replica])
      if (timeoutS > DEFAULT_GRACE_S || !/^(running|paused|stopping)$/.test(State)) continue
      if (timeoutS === 0) {
        log.warn({}, `killing ${Labels[LABEL.replica]}, because the majority may take it over`)
        docker.killContainer(Id).catch(warn)
      } else if (!stopping.has(Id)) stopContainer(Id, { timeoutS }).catch(warn)
    }
  }
  const jobs = createKeyedJobs(async (_, stop) => {
    for (; !stop.aborted; await pause(POLL_MS, stop)) await enforce().catch(warn)
  }, signal)

  return {
    /** For all other stops of replicas. */
    docker: { ...docker, stopContainer },
    /** By replica key, on the monotonic clock. They replace the earlier ones. */
    endBy: (next: typeof deadlines): void => {
      deadlines = next
      jobs.sync(new Map(next.size > 0 ? [['enforce', undefined]] : []))
    },
    /** The engine then knows the deadline too, and keeps it if this agent dies. */
    withDeadline: (container: ObservedContainer): ObservedContainer => {
      const { taskId, stopTimeoutS = DEFAULT_GRACE_S } = container
      if (!deadlines.has(replicaKeyOfId(taskId))) return container
      return {
        ...container,
        stopTimeoutS: Math.min(stopTimeoutS, secondsLeft(taskId)),
        isUrgent: true,
      }
    },
  }
}
