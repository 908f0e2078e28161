import type { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'
import type { ReachabilityDecision } from './decide-reachability.ts'

export type WatchReachabilityOptions = {
  /** What is told to others. */
  advertised: { reach: ReachabilityDecision['reach']; serf_ip: string }
  /** What would be decided now. */
  decide(): Promise<ReachabilityDecision>
  /** The node is to be reached in another way from now on. False, and a rejection: nothing came of it. */
  onChanged(): Promise<boolean>
  /** Why others may not reach the node, and undefined when they do. */
  onWarning(warning: string | undefined): void
  /** Rings when a node has started on this engine, or this one has another network. */
  wake: ReturnType<typeof createWaker>
  /** How many nodes may look at the same engine. */
  members(): number
  log: Logger
  signal: AbortSignal
  waitMs?: (looks: number) => number
}

/** A node that has just started notes within seconds how it is reached. */
const EARLY_MS = 20
const WAIT_MS = (looks: number) => backoffMs(looks, { firstMs: 1_000, maxMs: 60_000 })
/** The looks of all members together take a tenth of the time at most, if all are on one engine. */
const REST = 10
const MOST_REST_MS = 30_000

/**
 * For a node that is reached on its engine only: decides anew whenever something starts there, until
 * others have to reach it in another way or the signal aborts.
 */
export const watchReachability = async (options: WatchReachabilityOptions): Promise<void> => {
  const { advertised, wake, signal, waitMs = WAIT_MS } = options
  let said: string | undefined
  const say = (warning: string | undefined): void => {
    if (warning !== undefined && warning !== said) options.log.warn({}, warning)
    said = warning
    options.onWarning(warning)
  }
  const changed = () =>
    options.onChanged().catch((error: unknown) => {
      if (!signal.aborted) say(`some nodes cannot reach this one yet: ${describeError(error)}`)
      return false
    })
  for (let looks = 0; !signal.aborted; looks++) {
    const ms = waitMs(looks)
    const began = performance.now()
    await wake.next(ms, signal)
    if (performance.now() - began < ms - EARLY_MS) {
      looks = 0
      // Whoever has started needs a moment to note where it is.
      await pause(waitMs(0), signal)
    }
    if (signal.aborted) return
    const start = performance.now()
    // An engine that does not answer is asked again.
    const decided = await options.decide().catch(() => undefined)
    if (signal.aborted) return
    if (decided) {
      const { reach, at, serf_ip, warnings } = decided
      const isSame = reach === advertised.reach && at === 'own' && serf_ip === advertised.serf_ip
      say(reach === 'engine' && warnings.length > 0 ? warnings.join('; ') : undefined)
      if (!isSame && (await changed())) return untilAborted(signal)
    }
    const tookMs = performance.now() - start
    await pause(Math.min(REST * options.members() * tookMs, MOST_REST_MS), signal)
  }
}
