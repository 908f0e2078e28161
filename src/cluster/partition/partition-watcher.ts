import { isDeepStrictEqual } from 'node:util'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker, runTogether } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, monotonicNow, RESYNC_MS, wallClockOffsetMs } from '../../lib/time.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { ProbeResults } from '../rpc/prober.ts'
import type { MemberTracker } from './member-tracker.ts'
import { assessPartition, type Partition } from './partition.ts'
import { findSuspectedMembers } from './suspected-members.ts'

type PartitionWatcherOptions = {
  catalog: Pick<Catalog, 'changes' | 'setSuspected'>
  tracker: MemberTracker
  probes: ProbeResults
  onChange(partition: Partition): void
  /** Writes the file that children read, if its content differs. */
  write(partition: Partition): Promise<void>
  /** Returns whether it will report a change of that file. */
  watchFile(onChange: () => void): boolean
  /** Emits an event if the missing members have changed. Returns whether one is held back. */
  report(partition: Partition, known: ReturnType<MemberTracker['known']>): boolean
  /** Called when a missing member answers a probe, which is the moment to join it. */
  onAnswer(): void
  log: Logger
  signal: AbortSignal
}

/** While a member is in doubt, or the file is not watched. */
const CHECK_INTERVAL_MS = 2_000
const ISOLATED_WARNING = 'this node is isolated: it reaches less than half of the other members'

/** Combines gossip and probes to detect missing members, and publishes the result. */
export const createPartitionWatcher = (options: PartitionWatcherOptions) => {
  const { catalog, tracker, probes, log, signal } = options
  const wake = createWaker()
  const suspectedAt = new Map<string, number>()
  let suspected: ReadonlySet<string> = new Set()
  let answering: ReadonlySet<string> = new Set()
  let partition: Partition | undefined

  const updateSuspected = (): void => {
    suspected = findSuspectedMembers({
      known: tracker.refresh(),
      probes,
      suspectedAt,
      before: suspected,
      now: monotonicNow(),
    })
    for (const id of suspectedAt.keys()) if (!tracker.known().has(id)) suspectedAt.delete(id)
    catalog.setSuspected(suspected)
  }

  /** Publishes the current partition and returns the delay until the next check. */
  const check = async (): Promise<number> => {
    updateSuspected()
    const known = tracker.refresh()
    const assessment = assessPartition({
      known,
      probes,
      now: monotonicNow(),
      wallClockOffset: wallClockOffsetMs(),
    })
    if (!isDeepStrictEqual(assessment.partition, partition)) {
      const { isolated, seen, known: total } = assessment.partition
      if (isolated && !partition?.isolated) log.warn({ seen, known: total }, ISOLATED_WARNING)
      partition = assessment.partition
      options.onChange(partition)
    }
    // Write the file before emitting the event, because handlers of the event read it.
    await options.write(partition ?? assessment.partition)
    const isReportDue = !tracker.isSynced() || options.report(assessment.partition, tracker.known())
    const { recheckMs } = assessment
    const isIdle = recheckMs === undefined && !isReportDue && options.watchFile(wake.now)
    if (isIdle) return alignedDelayMs(RESYNC_MS)
    return Math.min(recheckMs ?? CHECK_INTERVAL_MS, alignedDelayMs(CHECK_INTERVAL_MS))
  }

  const detectReturningMembers = (): void => {
    const reachable = new Set<string>()
    for (const { id, lostAt } of tracker.known().values()) {
      if (lostAt !== undefined && probes.of(id).reach === 'reachable') reachable.add(id)
    }
    if ([...reachable].some((id) => !answering.has(id))) options.onAnswer()
    answering = reachable
  }
  const wakeOn = async (
    changes: AsyncIterable<unknown>,
    onItem = (): void => {},
  ): Promise<void> => {
    for await (const _ of changes) {
      onItem()
      wake.now()
    }
  }

  return {
    /** Triggers an immediate check. */
    wake: wake.now,
    onSerfLine: (line: SerfLogLine): void => {
      if (line.type === 'suspect' && tracker.known().has(line.id))
        suspectedAt.set(line.id, monotonicNow())
    },
    /** Runs until the signal aborts. */
    run: () =>
      runTogether(signal, [
        // Subscribe before the first check, so that no change in between is missed.
        (until) => wakeOn(catalog.changes(until)),
        (until) => wakeOn(probes.changes(until), detectReturningMembers),
        async (until) => {
          while (!until.aborted) await wake.next(await check(), until)
        },
      ]),
  }
}
