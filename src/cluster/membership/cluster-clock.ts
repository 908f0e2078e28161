import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs } from '../../lib/time.ts'

export type ClusterClockOptions = {
  /** When this node started: unix ms as it was told to others, and ms of `steady`. */
  started: { told: number; steady: number }
  /** Unix ms by the clock of this host, which may be set at any time. */
  now(): number
  /** Ms by a clock of this host that is never set. */
  steady(): number
  /** The other members that are there. */
  others(): readonly string[]
  /** An item whenever they may have changed. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  /** Asks a member for anything; the time of its answer is then `heard`. */
  ask(id: string, signal: AbortSignal): Promise<unknown> | undefined
  /** The start of this node has to be told anew, in unix ms. */
  onStart(at: number): void
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Who is older by less is of no matter, and an answer may be late by a second or two. */
const MOST_OFF_MS = 60_000
const EVERY_MS = 2_000
const ASKED_FIRST = 3

/**
 * Tells the start of this node by the clock of the cluster, since the oldest node of a role has its name:
 * small boards start with a clock that is behind, and some are never set. The cluster's clock is that of
 * most members; of two that differ it is the later one.
 */
export const createClusterClock = (options: ClusterClockOptions) => {
  const { now, steady, others, onStart, onProblem, log, signal } = options
  // What each clock was at when `steady` was 0: so it does not matter that ours is set.
  const origins = new Map<string, number>()
  const wake = createWaker()
  let told = options.started.told
  let before: number[] = []
  // One clock that is wrong, and is heard first, is not that of most.
  let hasAsked = false
  let saidMs = 0

  const check = (): void => {
    const there = new Set(others())
    for (const id of origins.keys()) if (!there.has(id)) origins.delete(id)
    const own = now() - steady()
    const common = upperMedian([own, ...(hasAsked ? origins.values() : before)])
    const started = options.started.steady + common
    if (Math.abs(started - told) > MOST_OFF_MS) {
      told = started
      onStart(started)
    }
    say(own - common)
  }
  const say = (aheadMs: number): void => {
    if (Math.abs(aheadMs - saidMs) <= MOST_OFF_MS / 2) return
    const next = Math.abs(aheadMs) > MOST_OFF_MS ? aheadMs : 0
    if (next === saidMs) return
    saidMs = next
    onProblem(next === 0 ? undefined : problemOf(next))
    if (next === 0) log.info({}, 'the clock of this host agrees with those of other nodes again')
    else log.warn({}, problemOf(next))
  }
  check()
  return {
    /** It is `time` (unix ms) in the cluster that this node is about to join. */
    begin: (time: number): void => {
      before = [time - steady()]
      check()
    },
    /** It was `time` (unix ms) at a member just now. */
    heard: (id: string, time: number): void => void origins.set(id, time - steady()),
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      const watching = (async () => {
        for await (const _ of options.changes(signal)) if (!hasAsked) wake.now()
      })()
      while (!signal.aborted) {
        // A node that has just joined may have taken a role from an older one: it finds out at once.
        const first = hasAsked ? [] : others().slice(0, ASKED_FIRST)
        await Promise.all(first.map((id) => options.ask(id, signal)))
        hasAsked ||= first.length > 0
        check()
        await wake.next(alignedDelayMs(EVERY_MS), signal)
      }
      await watching
    },
  }
}

const upperMedian = (some: readonly number[]): number =>
  [...some].sort((a, b) => a - b)[Math.floor(some.length / 2)] ?? 0

const problemOf = (aheadMs: number): string => {
  const minutes = Math.round(Math.abs(aheadMs) / 60_000)
  const span = minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`
  const where = aheadMs < 0 ? 'behind' : 'ahead of'
  return `the clock of this host is ${span} ${where} those of other nodes: set it, for example by NTP; until then the times in its logs are wrong`
}
