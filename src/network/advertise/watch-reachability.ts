import type { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'
import type { ReachabilityDecision } from './decide-reachability.ts'

type WatchReachabilityOptions = {
  advertised: { reach: ReachabilityDecision['reach']; serf_ip: string }
  /** Decides again, from current facts. */
  decide(): Promise<ReachabilityDecision>
  /**
   * Called when the decision has changed. If it rejects or resolves to false, watching continues.
   */
  onChanged(): Promise<boolean>
  /** Receives the reason why others may not reach the node, or undefined if they can. */
  onWarning(warning: string | undefined): void
  /** Woken when a node starts on this engine, or when this node's networks change. */
  wake: ReturnType<typeof createWaker>
  /** The number of nodes that may be polling the same engine. */
  members(): number
  log: Logger
  signal: AbortSignal
  waitMs?: (checks: number) => number
}

/** A wait that ends this much early was cut short by `wake`. */
const EARLY_MS = 20
/** Checks are frequent at first: a node that has just started saves its decision within seconds. */
const defaultWaitMs = (checks: number) => backoffMs(checks, { firstMs: 1_000, maxMs: 60_000 })
/** Even if all members share one engine, their checks use at most a tenth of its time. */
const IDLE_FACTOR = 10
const MAX_IDLE_MS = 30_000

/**
 * For a node that is reachable only on its engine: decides again whenever a node starts there, until
 * the decision changes or the signal aborts.
 */
export const watchReachability = async (options: WatchReachabilityOptions): Promise<void> => {
  const { advertised, wake, signal, waitMs = defaultWaitMs } = options
  let lastWarning: string | undefined
  const report = (warning: string | undefined): void => {
    if (warning !== undefined && warning !== lastWarning) options.log.warn({}, warning)
    lastWarning = warning
    options.onWarning(warning)
  }
  const applyChange = () =>
    options.onChanged().catch((error: unknown) => {
      if (!signal.aborted) report(`some nodes cannot reach this one yet: ${describeError(error)}`)
      return false
    })
  for (let checks = 0; !signal.aborted; checks++) {
    const ms = waitMs(checks)
    const waitStart = performance.now()
    await wake.next(ms, signal)
    if (performance.now() - waitStart < ms - EARLY_MS) {
      checks = 0
      // A node that has just started needs a moment to save its decision.
      await pause(waitMs(0), signal)
    }
    if (signal.aborted) return
    const checkStart = performance.now()
    // If the engine does not answer, the next check retries.
    const decision = await options.decide().catch(() => undefined)
    if (signal.aborted) return
    if (decision) {
      const { reach, at, serf_ip, warnings } = decision
      const isSame = reach === advertised.reach && at === 'own' && serf_ip === advertised.serf_ip
      report(reach === 'engine' && warnings.length > 0 ? warnings.join('; ') : undefined)
      if (!isSame && (await applyChange())) return untilAborted(signal)
    }
    const tookMs = performance.now() - checkStart
    await pause(Math.min(IDLE_FACTOR * options.members() * tookMs, MAX_IDLE_MS), signal)
  }
}
