import type { DockerEvent } from '../../drivers/docker/api/events.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'

const ACTIONS = [
  'create',
  'start',
  'pause',
  'unpause',
  'kill',
  'die',
  'stop',
  'destroy',
  'rename',
  'oom',
  'health_status',
]
/** A reopened stream begins this long before the last event, so that none is missed. */
const OVERLAP_S = 5
const MAX_SEEN_EVENTS = 512
/** A stream that lasted this long resets the backoff. */
const STABLE_STREAM_MS = 5000

/**
 * Delivers each event of the containers with `label` once, until `signal` aborts. A broken stream
 * is reopened where it broke off. The engine keeps only its last 256 events, so list the containers
 * in `onOpen`.
 */
export const watchContainers = async (
  docker: Pick<RuntimeDocker, 'events'>,
  options: {
    /** As `key` or `key=value`. */
    label: string
    /** Unix seconds. */
    since: number
    onOpen: () => void
    /** The engine may have stopped. */
    onBroken?: () => void
    onEvent: (event: DockerEvent) => void
    log: Logger
    signal: AbortSignal
  },
): Promise<void> => {
  const { label, onOpen, onEvent, log, signal } = options
  const seen = new Set<string>()
  let since = options.since
  for (let failures = 0; !signal.aborted; failures += 1) {
    const filters = { type: ['container'], label: [label], event: ACTIONS }
    const stream = docker.events({ filters, since, signal })
    const start = performance.now()
    stream.opened.then(onOpen, () => {
      // The iteration below fails with the same error.
    })
    try {
      for await (const event of stream) {
        since = Math.max(options.since, event.timeNano / 1e9 - OVERLAP_S)
        const key = `${event.timeNano} ${event.Action} ${event.Actor.ID}`
        if (markSeen(seen, key)) onEvent(event)
      }
    } catch (error) {
      // Periodic resyncs keep working without events, so this is not a warning.
      log.debug(
        { error: describeError(error) },
        'the stream of Docker container events broke off; retrying',
      )
    }
    options.onBroken?.()
    if (performance.now() - start > STABLE_STREAM_MS) failures = 0
    await pause(backoffMs(failures, { firstMs: 200, maxMs: 10_000 }), signal)
  }
}

/** Returns whether the key is new. */
const markSeen = (seen: Set<string>, key: string): boolean => {
  if (seen.has(key)) return false
  seen.add(key)
  const [oldest] = seen
  if (seen.size > MAX_SEEN_EVENTS && oldest !== undefined) seen.delete(oldest)
  return true
}
