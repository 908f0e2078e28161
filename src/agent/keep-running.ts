import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { backoffMs, pause } from '../lib/time.ts'

/**
 * Runs one component of the agent until the signal aborts. A component that throws is restarted
 * with backoff while the others keep running: a full disk must not stop supervision.
 */
export const keepRunning = async (
  name: string,
  component: () => Promise<void>,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<void> => {
  for (let failures = 0; !signal.aborted; failures++) {
    const start = performance.now()
    try {
      await component()
      if (signal.aborted) return
      log.warn({ part: name }, 'a component of the agent exited, restarting it')
    } catch (error) {
      if (signal.aborted) return
      log.error(
        { part: name, error: describeError(error) },
        'a component of the agent failed, restarting it',
      )
    }
    if (performance.now() - start > 60_000) failures = 0
    await pause(backoffMs(failures, { firstMs: 200, maxMs: 30_000 }), signal)
  }
}
