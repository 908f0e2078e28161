import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { Docker } from './client.ts'

type WakeOnDockerEventOptions = {
  docker: Pick<Docker, 'events'>
  /**
   * - `start`, `die`: of containers that have `label`.
   * - `storage`: any volume is created or removed, or an image is deleted.
   * - `network`: any network is created or removed, or a container leaves it.
   */
  event: 'start' | 'die' | 'storage' | 'network'
  label?: string
  /** `id` is that of the event's container, volume, image or network. */
  wake: { now(id?: string): void }
  log: Logger
  signal: AbortSignal
}

/** Podman says `remove` for a network's `destroy`. */
const FILTERS = {
  storage: { type: ['volume', 'image'], event: ['create', 'destroy', 'delete'] },
  network: { type: ['network'], event: ['create', 'destroy', 'remove', 'disconnect'] },
}

/** Wakes `wake` on each matching Docker event, and resubscribes until the signal aborts. */
export const wakeOnDockerEvent = async (options: WakeOnDockerEventOptions): Promise<void> => {
  const { docker, event, label = '', wake, log, signal } = options
  const filters: Record<string, string[]> =
    event === 'storage' || event === 'network'
      ? FILTERS[event]
      : { type: ['container'], label: [label], event: [event] }
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      for await (const { Actor } of docker.events({ filters, signal })) {
        failures = 0
        wake.now(Actor?.ID)
      }
    } catch (error) {
      log.debug(
        { label, error: describeError(error) },
        'the Docker event stream broke off, trying again',
      )
    }
    await pause(backoffMs(failures, { firstMs: 500, maxMs: 10_000 }), signal)
  }
}
