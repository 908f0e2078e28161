import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, TICK_MS } from '../../lib/time.ts'

type ClusterClockOptions = {
  /** The start time of this node: as advertised (unix ms), and on the monotonic clock. */
  started: { advertised: number; monotonic: number }
  /** The wall clock of this host in unix ms, which may be set at any time. */
  now(): number
  /** A monotonic clock of this host, in ms. */
  monotonic(): number
  /** The ids of the other live members. */
  others(): readonly string[]
  /** Yields whenever the members may have changed. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  /** Sends any request to a member. The time in its response arrives through `recordPeerTime`. */
  probe(id: string, signal: AbortSignal): Promise<unknown> | undefined
  /** Called with a corrected start time to advertise, in unix ms. */
  onStartTime(startedAt: number): void
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Smaller differences in age do not matter, and a response may be a second or two late. */
const MAX_SKEW_MS = 60_000
const INITIAL_SAMPLE_SIZE = 3

/**
 * Corrects this node's advertised start time by the cluster's clock. The oldest node of a role gets
 * the role's name, but small boards boot with a clock that is behind, and some never set it. The
 * cluster's clock is the median of the members' clocks; of two, it is the later one.
 */
export const createClusterClock = (options: ClusterClockOptions) => {
  const { now, monotonic, others, onStartTime, onProblem, log, signal } = options
  // Each clock's value when the monotonic clock was 0, which is unaffected by setting our wall clock.
  const origins = new Map<string, number>()
  const wake = createWaker()
  let advertisedStart = options.started.advertised
  let seedOrigins: number[] = []
  // Peers count only once several were asked, so that a wrong clock that answers first cannot win.
  let hasSampled = false
  let reportedSkewMs = 0

  const check = (): void => {
    const alive = new Set(others())
    for (const id of origins.keys()) if (!alive.has(id)) origins.delete(id)
    const localOrigin = now() - monotonic()
    const clusterOrigin = upperMedian([
      localOrigin,
      ...(hasSampled ? origins.values() : seedOrigins),
    ])
    const started = options.started.monotonic + clusterOrigin
    if (Math.abs(started - advertisedStart) > MAX_SKEW_MS) {
      advertisedStart = started
      onStartTime(started)
    }
    reportSkew(localOrigin - clusterOrigin)
  }
  const reportSkew = (aheadMs: number): void => {
    if (Math.abs(aheadMs - reportedSkewMs) <= MAX_SKEW_MS / 2) return
    const next = Math.abs(aheadMs) > MAX_SKEW_MS ? aheadMs : 0
    if (next === reportedSkewMs) return
    reportedSkewMs = next
    onProblem(next === 0 ? undefined : describeSkew(next))
    if (next === 0) log.info({}, 'the clock of this host agrees with those of other nodes again')
    else log.warn({}, describeSkew(next))
  }
  check()
  return {
    /** Sets the time (unix ms) of the cluster that this node is about to join. */
    setSeedTime: (time: number): void => {
      seedOrigins = [time - monotonic()]
      check()
    },
    /** Records the current time (unix ms) of a member. */
    recordPeerTime: (id: string, time: number): void => void origins.set(id, time - monotonic()),
    /** Runs until the signal aborts. */
    run: async (): Promise<void> => {
      const watching = (async () => {
        for await (const _ of options.changes(signal)) if (!hasSampled) wake.now()
      })()
      while (!signal.aborted) {
        // Check right after joining, since a wrong start time may take a role from an older node.
        const sample = hasSampled ? [] : others().slice(0, INITIAL_SAMPLE_SIZE)
        await Promise.all(sample.map((id) => options.probe(id, signal)))
        hasSampled ||= sample.length > 0
        check()
        await wake.next(alignedDelayMs(TICK_MS), signal)
      }
      await watching
    },
  }
}

const upperMedian = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0

const describeSkew = (aheadMs: number): string => {
  const minutes = Math.round(Math.abs(aheadMs) / 60_000)
  const span = minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`
  const direction = aheadMs < 0 ? 'behind' : 'ahead of'
  return `the clock of this host is ${span} ${direction} those of other nodes: set it, for example by NTP; until then the times in its logs are wrong`
}
