import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Logger } from '../../lib/log.ts'
import { clockAhead, steadyNow } from '../../lib/steady-now.ts'
import { together } from '../../lib/wait.ts'
import { waker } from '../../lib/waker.ts'
import type { Probes } from '../../peer/probes.ts'
import type { SerfLogLine } from '../../serf/log-line.ts'
import { doubtedMembers } from './doubted.ts'
import type { MemberMemory } from './member-memory.ts'
import { type Partition, seePartition } from './partition.ts'

export type WatchSplitOptions = {
  catalog: Pick<Catalog, 'changes' | 'doubt'>
  memory: MemberMemory
  /** Which members answer. */
  probes: Probes
  /** The partition has changed. */
  show(partition: Partition): void
  /** Writes the file that children read, when it differs. */
  write(partition: Partition): Promise<void>
  /** Reports who is missing, when that has changed. */
  report(partition: Partition, known: ReturnType<MemberMemory['known']>): void
  /** A member that was missing answers: now is the time to join. */
  onAnswer(): void
  log: Logger
  signal: AbortSignal
}

/** What children did to the file is undone after so long. */
const CHECK_MS = 2_000
const ISOLATED = 'this node is cut off: it reaches less than half of the other members'

/** Watches which members are missing, as this node sees it. */
export const createSplitWatch = (options: WatchSplitOptions) => {
  const { catalog, memory, probes, log, signal } = options
  const wake = waker()
  const suspectedAt = new Map<string, number>()
  let doubted: ReadonlySet<string> = new Set()
  let answering: ReadonlySet<string> = new Set()
  let partition: Partition | undefined

  const doubt = (): void => {
    doubted = doubtedMembers({
      known: memory.look(),
      probes,
      suspectedAt,
      before: doubted,
      now: steadyNow(),
    })
    for (const id of suspectedAt.keys()) if (!memory.known().has(id)) suspectedAt.delete(id)
    catalog.doubt(doubted)
  }

  /** Shows what is seen now; gives after how long to look again. */
  const show = async (): Promise<number> => {
    doubt()
    const known = memory.look()
    const sight = seePartition({ known, probes, now: steadyNow(), ahead: clockAhead() })
    if (!isDeepStrictEqual(sight.partition, partition)) {
      const { isolated, seen, known: all } = sight.partition
      if (isolated && !partition?.isolated) log.warn({ seen, known: all }, ISOLATED)
      partition = sight.partition
      options.show(partition)
    }
    // Before the event, because whoever hears it reads the file.
    await options.write(partition ?? sight.partition)
    if (memory.hasLooked()) options.report(sight.partition, memory.known())
    return Math.min(sight.lookAgainMs ?? CHECK_MS, together(CHECK_MS))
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
        suspectedAt.set(line.id, steadyNow())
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
