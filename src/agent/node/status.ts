import { utimes } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { Partition } from '../../cluster/partition/partition.ts'
import { describeError } from '../../lib/errors.ts'
import { createFeed } from '../../lib/feed.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { Reachability } from '../../network/advertise/decide-reachability.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { STATUS_FILE } from './paths.ts'

/** The file is touched this often, so that an agent that hangs is told from one with no news. */
const BEAT_MS = 10_000

/**
 * What `serfnode ps` and `status` show of a node; in status.json. Of what is told to others the
 * names are those of NodeInfo; no `service_ip`: the service is hidden.
 */
export type NodeStatus = NodeAdvertisement & {
  id: string
  /** Of the service, also while that is hidden. */
  address: string
  cluster: string
  version: string
  reach: Reachability
  /** The name of the container that publishes what the node has not published itself. */
  relay?: string
  /** `waiting`: for the cluster's secret; `joining`: serf is not up yet; `drained`: up, but out of use. */
  phase: 'waiting' | 'joining' | 'up' | 'drained' | 'stopping'
  /** The roles that its children need or want; absent: none. */
  needs?: readonly string[]
  warnings: string[]
  /** Absent until the node has looked. */
  partition?: Partition
  children: TaskStatus[]
}

/** Keeps status.json equal to what was last set; a burst of changes is one write. */
export const createStatusFile = (first: NodeStatus, log: Logger, path = STATUS_FILE) => {
  const topics = new Map<string, string>()
  let current = first
  let written = ''
  let isWriting = false
  let writing: Promise<void> = Promise.resolve()

  const write = async (): Promise<void> => {
    // A write that is under way checks for newer content before it ends.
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
      // A full disk must not stop the node; the next change tries again.
      log.warn({ path, error: describeError(error) }, 'could not write the status file')
    } finally {
      isWriting = false
    }
  }
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  const update = (next: NodeStatus): void => {
    // The same object as long as nothing changes, which is all that watchers compare.
    if (isDeepStrictEqual(next, current)) return
    current = next
    feed.publish(['news'])
  }
  const set = (change: Partial<NodeStatus>): void => {
    update({ ...current, ...change })
    if (!isWriting) writing = write()
  }
  return {
    current: (): NodeStatus => current,
    /** An item whenever it has changed, until `signal` aborts. */
    changes: (signal: AbortSignal) => feed.read(signal),
    set,
    /** What is wrong about `topic` now; undefined: nothing any more. */
    setWarning: (topic: string, warning: string | undefined): void => {
      if (warning === undefined) topics.delete(topic)
      else topics.set(topic, warning)
      set({ warnings: [...first.warnings, ...new Set(topics.values())] })
    },
    /** What is told to others now. */
    setAdvertised: ({
      tables: _tables,
      stopping: _stopping,
      ...facts
    }: NodeAdvertisement): void => {
      const { service_ip: _, ...rest } = current
      update({ ...rest, ...facts })
      set({})
    },
    /** Resolves when all is written. */
    flushed: (): Promise<void> => writing,
    /** Shows that the agent lives, until `signal` aborts. */
    beat: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        await pause(BEAT_MS, signal)
        const now = new Date()
        await utimes(path, now, now).catch(() => {
          // Not written yet: a failure is logged by the write.
        })
      }
    },
  }
}

export type StatusFile = ReturnType<typeof createStatusFile>
