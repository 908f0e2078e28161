import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'

type RetryUntilReachableOptions = {
  /** Why the node is not reachable. */
  problem: string
  /** Resolves to true if the node is reachable now, in which case the agent restarts. */
  tryAgain(): Promise<boolean>
  onProblem(problem: string): void
  log: Logger
  signal: AbortSignal
  waitMs?: (failures: number) => number
}

/** Often for the first minutes, in which a VPN that starts after Docker comes up. */
const defaultWaitMs = (failures: number) =>
  backoffMs(failures, { firstMs: 2_000, maxMs: failures < 30 ? 10_000 : 60_000 })

/**
 * Retries until other hosts can reach the node, or until the signal aborts. Used when that failed at
 * startup, because the engine was busy or the host had no address yet.
 */
export const retryUntilReachable = async (options: RetryUntilReachableOptions): Promise<void> => {
  const { problem, tryAgain, log, signal, waitMs = defaultWaitMs } = options
  log.warn({}, problem)
  options.onProblem(problem)
  for (let failures = 0; !signal.aborted; failures++) {
    await pause(waitMs(failures), signal)
    if (signal.aborted) return
    try {
      if (await tryAgain()) return untilAborted(signal)
    } catch (error) {
      log.debug(
        { error: describeError(error) },
        'other hosts still cannot reach this node, trying again',
      )
    }
  }
}
