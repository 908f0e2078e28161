import { isDeepStrictEqual } from 'node:util'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, monotonicNow, wallClockOffsetMs } from '../../lib/time.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { ProbeResults } from '../rpc/prober.ts'
import type { MemberTracker } from './member-tracker.ts'
import { assessPartition, type Partition } from './partition.ts'
import { findSuspectedMembers } from './suspected-members.ts'

export type PartitionWatcherOptions = {
  catalog: Pick<Catalog, 'changes' | 'doubt'>
  memory: MemberTracker
  /** Which members answer. */
  probes: ProbeResults
  /** The partition has changed. */
  show(partition: Partition): void
  /** Writes the file that children read, when it differs. */
  write(partition: Partition): Promise<void>
  /** Reports who is missing, when that has changed. */
  report(partition: Partition, known: ReturnType<MemberTracker['known']>): void
  /** A member that was missing answers: now is the time to join. */
  onAnswer(): void
  log: Logger
  signal: AbortSignal
}

/** What children did to the file is undone after so long. */
const CHECK_MS = 2_000
const ISOLATED = 'this node is cut off: it reaches less than half of the other members'

/** Watches which members are missing, as this node sees it. */
export const createPartitionWatcher = (options: PartitionWatcherOptions) => {
  const { catalog, memory, probes, log, signal } = options
  const wake = createWaker()
  const suspectedAt = new Map<string, number>()
  let doubted: ReadonlySet<string> = new Set()
  let answering: ReadonlySet<string> = new Set()
  let partition: Partition | undefined

  const doubt = (): void => {
    doubted = findSuspectedMembers({
      known: memory.look(),
      probes,
      suspectedAt,
      before: doubted,
      now: monotonicNow(),
    })
    for (const id of suspectedAt.keys()) if (!memory.known().has(id)) suspectedAt.delete(id)
    catalog.doubt(doubted)
  }

  /** Shows what is seen now; gives after how long to look again. */
  const show = async (): Promise<number> => {
    doubt()
    const known = memory.look()
    const sight = assessPartition({
      known,
      probes,
      now: monotonicNow(),
      ahead: wallClockOffsetMs(),
    })
    if (!isDeepStrictEqual(sight.partition, partition)) {
      const { isolated, seen, known: all } = sight.partition
      if (isolated && !partition?.isolated) log.warn({ seen, known: all }, ISOLATED)
      partition = sight.partition
      options.show(partition)
    }
    // Before the event, because whoever hears it reads the file.
    await options.write(partition ?? sight.partition)
    if (memory.hasLooked()) options.report(sight.partition, memory.known())
    return Math.min(sight.lookAgainMs ?? CHECK_MS, alignedDelayMs(CHECK_MS))
  }

  const noticeAnswers = (): void => {
    const now = new Set<string>()
    for (const { id, lostAt } of memory.known().values()) {
      if (lostAt !== undefined && probes.of(id).reach === 'reachable') now.add(id)
    }
    if ([...now].some((id) => !answering.has(id))) options.onAnswer()
    answering = now
  }
  const wakeBy = async (changes: AsyncIterable<unknown>, act = (): void => {}): Promise<void> => {
    for await (const _ of changes) {
      act()
      wake.now()
    }
  }

  return {
    /** Looks again now. */
    wake: wake.now,
    /** A line of Serf's log. */
    line: (line: SerfLogLine): void => {
      if (line.type === 'suspect' && memory.known().has(line.id))
        suspectedAt.set(line.id, monotonicNow())
    },
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      // Before the first look: a change between the two would be missed.
      const watching = Promise.all([
        wakeBy(catalog.changes(signal)),
        wakeBy(probes.changes(signal), noticeAnswers),
      ])
      while (!signal.aborted) await wake.next(await show(), signal)
      await watching
    },
  }
}
