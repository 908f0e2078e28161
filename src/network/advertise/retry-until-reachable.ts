import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'

export type RetryUntilReachableOptions = {
  /** Why the node is not reached as it should be. */
  problem: string
  /** Tries once more; true: it is reached now, and the agent is started again. */
  tryAgain(): Promise<boolean>
  onProblem(problem: string): void
  log: Logger
  signal: AbortSignal
  waitMs?: (failures: number) => number
}

const WAIT_MS = (failures: number) => backoffMs(failures, { firstMs: 2_000, maxMs: 60_000 })

/**
 * For a node that other hosts could not reach when it started, because its engine was busy or its host
 * had no address yet: tries again until they can, or until the signal aborts.
 */
export const retryUntilReachable = async (options: RetryUntilReachableOptions): Promise<void> => {
  const { problem, tryAgain, log, signal, waitMs = WAIT_MS } = options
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
