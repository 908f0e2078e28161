import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, backoffMs, pause, untilAborted } from '../../lib/time.ts'

export type WatchAddressOptions = {
  /** What is told to others, and whose address it is. */
  advertised: { serf_ip: string; serf_port: number; at: 'own' | 'host' }
  /** The addresses of the own network; none while it is taken away. */
  localAddresses(): readonly string[]
  /** Whether somebody takes a TCP connection there. */
  answers(address: string): Promise<boolean>
  /** What the address of the host is now. */
  hostAddress(): Promise<string>
  /**
   * The address that was told is not the node's any more; `now`: what is, as far as it is known. False,
   * and a rejection: nothing came of it.
   */
  onMoved(now: string): Promise<boolean>
  log: Logger
  signal: AbortSignal
  everyMs?: number
  waitMs?: (failures: number) => number
}

const EVERY_MS = 2_000
/** A miss may be a lost packet, or an interface that is just being changed. */
const MISSES = 2
/** To ask the host starts a container: again only after a while, when it brought nothing. */
const FIRST_ASK_MS = 10_000
const MOST_ASK_MS = 300_000
const MOVE_WAIT_MS = (failures: number) =>
  backoffMs(failures, { firstMs: FIRST_ASK_MS, maxMs: MOST_ASK_MS })

/**
 * Watches whether the address that is told to others is still the node's, until it is not or the
 * signal aborts. One of the host cannot be seen from a container: it is tried from there, and the
 * host is asked only when nobody takes the connection.
 */
export const watchAdvertiseAddress = async (options: WatchAddressOptions): Promise<void> => {
  const { advertised, signal, everyMs = EVERY_MS, waitMs = MOVE_WAIT_MS } = options
  const look = advertised.at === 'own' ? lookAtOwn(options) : lookAtHost(options)
  const moved = mover(options)
  let misses = 0
  let failures = 0
  while (!signal.aborted) {
    await pause(alignedDelayMs(everyMs), signal)
    if (signal.aborted) return
    const now = await look()
    misses = now === advertised.serf_ip ? 0 : misses + 1
    if (now === advertised.serf_ip) failures = 0
    if (now === undefined || now === advertised.serf_ip || misses < MISSES) continue
    if (await moved(now)) return untilAborted(signal)
    await pause(waitMs(failures++), signal)
  }
}

/** An address that is not to be seen from here, such as one that is translated, may still be right. */
const mover = ({ onMoved, log }: WatchAddressOptions) => {
  let said = ''
  return async (now: string): Promise<boolean> => {
    try {
      return await onMoved(now)
    } catch (error) {
      const text = describeError(error)
      if (text !== said)
        log.warn({ now, error: text }, 'could not advertise the new address yet, trying again')
      said = text
      return false
    }
  }
}

/** The address that is told while it is there, else another; undefined while there is none. */
const lookAtOwn =
  ({ advertised, localAddresses }: WatchAddressOptions) =>
  async (): Promise<string | undefined> => {
    const addresses = localAddresses()
    return addresses.includes(advertised.serf_ip) ? advertised.serf_ip : addresses[0]
  }

const lookAtHost = ({ advertised, answers, hostAddress, log }: WatchAddressOptions) => {
  const { serf_ip, serf_port } = advertised
  let misses = 0
  let waitMs = FIRST_ASK_MS
  let askAgain = 0
  let found: string | undefined
  return async (): Promise<string | undefined> => {
    if (await answers(`${serf_ip}:${serf_port}`)) {
      misses = 0
      waitMs = FIRST_ASK_MS
      askAgain = 0
      return serf_ip
    }
    if (++misses < MISSES || performance.now() < askAgain) return found
    try {
      found = await hostAddress()
    } catch (error) {
      found = undefined
      log.debug({ error: String(error) }, 'could not find out the address of the host')
    }
    askAgain = performance.now() + waitMs
    waitMs = Math.min(2 * waitMs, MOST_ASK_MS)
    return found
  }
}
