import { utimes } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { Partition } from '../../cluster/partition/partition.ts'
import { describeError } from '../../lib/errors.ts'
import { createNotifier } from '../../lib/feed.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { type Advice, toWarnings } from '../../lib/steps.ts'
import { pause } from '../../lib/time.ts'
import type { Reachability } from '../../network/advertise/decide-reachability.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { STATUS_FILE } from './paths.ts'

/** The file is touched this often, which distinguishes an idle agent from one that hangs. */
const HEARTBEAT_MS = 10_000

/**
 * The content of status.json, which `serfnode ps` and `status` show. The advertised fields are named
 * as in NodeInfo. Without `service_ip`, the service is hidden.
 */
export type NodeStatus = NodeAdvertisement & {
  id: string
  /** The address of the service, even while it is hidden. */
  address: string
  cluster: string
  version: string
  reach: Reachability
  /** The name of the relay container, which publishes ports that the node has not published. */
  relay?: string
  /** `waiting`: for the cluster secret. `joining`: Serf is not up yet. `drained`: up, but out of use. */
  phase: 'waiting' | 'joining' | 'up' | 'drained' | 'stopping'
  /** The roles that its children need or want. */
  needs?: readonly string[]
  warnings: string[]
  steps?: Advice['steps']
  /** Absent until the first partition check. */
  partition?: Partition
  children: TaskStatus[]
}

/** Keeps status.json equal to the latest status. A burst of changes results in one write. */
export const createStatusFile = (initial: NodeStatus, log: Logger, path = STATUS_FILE) => {
  const warningsByTopic = new Map<string, string | Advice>()
  let current = initial
  let written = ''
  let isWriting = false
  let writing: Promise<void> = Promise.resolve()

  const write = async (): Promise<void> => {
    // A write in progress checks for newer content before it finishes.
    if (isWriting) return
    isWriting = true
    try {
      for (;;) {
        const text = `${JSON.stringify(current)}\n`
        if (text === written) return
        await writeAtomic(path, text, 0o600)
        written = text
      }
    } catch (error) {
      // A full disk must not stop the node. The next change tries again.
      log.warn({ path, error: describeError(error) }, 'could not write the status file')
    } finally {
      isWriting = false
    }
  }
  const { notify, changes } = createNotifier()
  const update = (next: NodeStatus): void => {
    // Keep the same object while nothing changes, because watchers compare by identity.
    if (isDeepStrictEqual(next, current)) return
    current = next
    notify()
  }
  const set = (change: Partial<NodeStatus>): void => {
    update({ ...current, ...change })
    if (!isWriting) writing = write()
  }
  return {
    current: (): NodeStatus => current,
    /** Yields on each change, until the signal aborts. */
    changes,
    set,
    /** Sets the warning about `topic`, or clears it with undefined. */
    setWarning: (topic: string, warning: string | Advice | undefined): void => {
      if (warning === undefined) warningsByTopic.delete(topic)
      else warningsByTopic.set(topic, warning)
      const { steps: _, ...rest } = current
      update({ ...rest, ...toWarnings([...initial.warnings, ...warningsByTopic.values()]) })
      set({})
    },
    /** Records what the node currently advertises. */
    setAdvertised: ({
      tables: _tables,
      stopping: _stopping,
      details: _details,
      ...advertised
    }: NodeAdvertisement): void => {
      const { service_ip: _, ...rest } = current
      update({ ...rest, ...advertised })
      set({})
    },
    /** Resolves when all changes are written. */
    flushed: (): Promise<void> => writing,
    /** Touches the file periodically to show that the agent is alive, until `signal` aborts. */
    heartbeat: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        await pause(HEARTBEAT_MS, signal)
        const now = new Date()
        await utimes(path, now, now).catch(() => {
          // The file is not written yet. The write logs its own failures.
        })
      }
    },
  }
}

export type StatusFile = ReturnType<typeof createStatusFile>
