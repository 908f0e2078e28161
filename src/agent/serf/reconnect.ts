import { SerfError } from '../../drivers/serf/client.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'

const RETRY_MS = 100

/** The retry interval while Serf is starting. Later attempts are `RETRY_MS` apart. */
const STARTUP_RETRY_MS = 20

const STARTUP_MS = 2_000

/** A Serf that does not answer for this long is killed, and s6 restarts it. */
const HUNG_MS = 15_000

export type ReconnectOptions = {
  killSerf(): Promise<void>
  /** Whether the node is stopping, in which case Serf exits before the agent. */
  isLeaving?(): boolean
  log: Logger
  signal: AbortSignal
}

/** `run` connects, and settles when the connection is lost. `isUp`: it had connected since the last `close`. */
type ReconnectingSession = { run(): Promise<void>; isUp(): boolean; close(): void }

/** Connects again after each loss, until the signal aborts. Kills a Serf that hangs. */
export const keepConnected = async (
  session: ReconnectingSession,
  { killSerf, isLeaving, log, signal }: ReconnectOptions,
): Promise<void> => {
  let lastWarning = ''
  let lastAnswerAt = performance.now()
  let downSince = performance.now()
  while (!signal.aborted) {
    let retryMs = RETRY_MS
    try {
      await session.run()
    } catch (error) {
      if (signal.aborted) return
      const wasUp = session.isUp()
      if (wasUp) downSince = performance.now()
      const isStarting = performance.now() - downSince < STARTUP_MS
      if (isStarting && hasCode(error, 'serf-down')) retryMs = STARTUP_RETRY_MS
      const message = describeError(error)
      const isHung = error instanceof SerfError && error.code === 'timeout'
      if (wasUp || !isHung) lastAnswerAt = performance.now()
      // Do not warn about a Serf that is merely starting.
      const shouldWarn =
        message !== lastWarning && !isLeaving?.() && (wasUp || !hasCode(error, 'serf-down'))
      if (shouldWarn) log.warn({ error: message }, 'serf does not answer, trying again')
      if (wasUp || shouldWarn) lastWarning = wasUp ? '' : message
      if (isHung && performance.now() - lastAnswerAt > HUNG_MS) {
        log.error({}, 'serf hangs: restarting it')
        await killSerf().catch((failure) =>
          log.error({ error: `${failure}` }, 'could not kill serf'),
        )
        lastAnswerAt = performance.now()
      }
    } finally {
      session.close()
    }
    await pause(retryMs, signal)
  }
}

const hasCode = (error: unknown, code: string): boolean =>
  error instanceof SerfnodeError && error.code === code
