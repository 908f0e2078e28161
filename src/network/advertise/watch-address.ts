import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import {
  alignedDelayMs,
  backoffMs,
  monotonicNow,
  pause,
  TICK_MS,
  untilAborted,
} from '../../lib/time.ts'

export type WatchAddressOptions = {
  /** The advertised address, and whether it is the container's or the host's. */
  advertised: { serf_ip: string; serf_port: number; at: 'own' | 'host' }
  /** Empty while the node is disconnected from its network. */
  localAddresses(): readonly string[]
  /** Whether a TCP connection to `address` is accepted. */
  answers(address: string): Promise<boolean>
  /** A number that changes whenever another node sends something to this one's peer channel. */
  received?(): number
  /** Called when a connection has arrived at the advertised address. */
  onReached?(): void
  /** Whether other nodes fail to reach it, as after a start before the VPN that leads to them. */
  isUnreached?(): boolean
  /** Probes the host's current address. */
  hostAddress(): Promise<string>
  /** Called with the new address, or the old one while `isUnreached`. If it rejects or resolves to false, watching continues. */
  onMoved(now: string): Promise<boolean>
  log: Logger
  signal: AbortSignal
  everyMs?: number
  waitMs?: (failures: number) => number
  now?: () => number
}

/** The first misses are checked again sooner. */
const RECHECKS_PER_POLL = 4
/** A single miss may be a lost packet, or an interface that is being reconfigured. */
const MAX_MISSES = 2
/** Probing the host starts a container, so fruitless probes back off. */
const MIN_PROBE_DELAY_MS = 10_000
const MAX_PROBE_DELAY_MS = 300_000
/** Other nodes probe this one every few seconds. */
const MAX_SILENCE_MS = 15_000
const defaultWaitMs = (failures: number) =>
  backoffMs(failures, { firstMs: MIN_PROBE_DELAY_MS, maxMs: MAX_PROBE_DELAY_MS })

/**
 * Watches the advertised address until it stops being the node's, or until the signal aborts. A
 * container cannot see its host's address, so that one is tested with a connection, and the host is
 * probed only if the connection fails. Behind ufw or NAT it always fails, and then the connections of
 * other nodes count instead.
 */
export const watchAdvertiseAddress = async (options: WatchAddressOptions): Promise<void> => {
  const { advertised, signal, everyMs = TICK_MS, waitMs = defaultWaitMs } = options
  const currentAddress =
    advertised.at === 'own' ? createContainerAddressCheck(options) : createHostAddressCheck(options)
  const tryMove = createMoveAttempt(options)
  const isRecheckDue = createRecheckTimer(options)
  let misses = 0
  let failures = 0
  while (!signal.aborted) {
    const isInDoubt = misses > 0 && misses <= RECHECKS_PER_POLL
    await pause(isInDoubt ? everyMs / RECHECKS_PER_POLL : alignedDelayMs(everyMs), signal)
    if (signal.aborted) return
    const address = await currentAddress()
    misses = address === advertised.serf_ip ? 0 : misses + 1
    if (address === advertised.serf_ip) {
      failures = 0
      if (isRecheckDue() && (await tryMove(address))) return untilAborted(signal)
    }
    if (address === undefined || address === advertised.serf_ip || misses < MAX_MISSES) continue
    if (await tryMove(address)) return untilAborted(signal)
    await pause(waitMs(failures++), signal)
  }
}

/** While other nodes fail to reach this one: due at once, and then less and less often. */
const createRecheckTimer = (options: WatchAddressOptions) => {
  const { isUnreached, waitMs = defaultWaitMs, now = monotonicNow } = options
  let [rechecks, dueAt] = [0, -Infinity]
  return (): boolean => {
    if (!isUnreached?.()) [rechecks, dueAt] = [0, -Infinity]
    else if (now() >= dueAt) {
      dueAt = now() + waitMs(rechecks++)
      return true
    }
    return false
  }
}

/** An address that does not work from here, such as one behind NAT, may still be the right one. */
const createMoveAttempt = ({ onMoved, log }: WatchAddressOptions) => {
  let lastError = ''
  return async (now: string): Promise<boolean> => {
    try {
      return await onMoved(now)
    } catch (error) {
      const message = describeError(error)
      if (message !== lastError)
        log.warn({ now, error: message }, 'could not advertise the new address yet, trying again')
      lastError = message
      return false
    }
  }
}

/** Returns the advertised address while it exists, or else another local one, if any. */
const createContainerAddressCheck =
  ({ advertised, localAddresses }: WatchAddressOptions) =>
  async (): Promise<string | undefined> => {
    const addresses = localAddresses()
    return addresses.includes(advertised.serf_ip) ? advertised.serf_ip : addresses[0]
  }

/** Whether another node has recently sent something. */
const createContactCheck = ({ received, now = monotonicNow }: WatchAddressOptions) => {
  let [count, changedAt] = [received?.(), -Infinity]
  return (): boolean => {
    const current = received?.()
    if (current !== count) [count, changedAt] = [current, now()]
    return now() - changedAt < MAX_SILENCE_MS
  }
}

const createHostAddressCheck = (options: WatchAddressOptions) => {
  const { advertised, answers, hostAddress, log, now = monotonicNow } = options
  const { serf_ip, serf_port } = advertised
  const hasContact = createContactCheck(options)
  let misses = 0
  let waitMs = MIN_PROBE_DELAY_MS
  let nextProbeAt = 0
  let probed: string | undefined
  return async (): Promise<string | undefined> => {
    const isContacted = hasContact()
    const isAnswered = await answers(`${serf_ip}:${serf_port}`)
    if (isAnswered) probed = undefined
    // The last probe found the address in place although it did not answer.
    if (isAnswered || (isContacted && probed === serf_ip)) {
      options.onReached?.()
      misses = 0
      waitMs = MIN_PROBE_DELAY_MS
      nextProbeAt = 0
      return serf_ip
    }
    if (++misses < MAX_MISSES || now() < nextProbeAt) return probed
    try {
      probed = await hostAddress()
    } catch (error) {
      probed = undefined
      log.debug({ error: String(error) }, 'could not determine the address of the host')
    }
    nextProbeAt = now() + waitMs
    waitMs = Math.min(2 * waitMs, MAX_PROBE_DELAY_MS)
    return probed
  }
}
