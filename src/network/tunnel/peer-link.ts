// Watches the UDP path to one other host: measures its MTU, and opens the TCP fallback while the peer's
// port is closed or the tunnel carries nothing.

import type { Duplex } from 'node:stream'
import { createWaker } from '../../lib/async.ts'
import { alignedDelayMs, backoffMs, monotonicNow, TICK_MS } from '../../lib/time.ts'
import { createLinkFallbacks } from './link-fallbacks.ts'
import { MTUS } from './path-probe.ts'
import type { FallbackOptions } from './tcp-fallback.ts'
import type { TunnelChecks } from './tunnel-checks.ts'
import {
  afterDrop,
  afterEcho,
  afterFallback,
  afterReturn,
  type Echo,
  findTunnelFault,
  HEALTHY,
  isHeld,
  needsEndpointReset,
  needsFallback,
  type TunnelFault,
} from './tunnel-health.ts'

export type PeerLinkOptions = FallbackOptions & {
  /** Whether the peer's node runs, without which no probe is answered. */
  isUp(): boolean
  /** Whether either host is overloaded, so that its node may miss any number of probes. */
  isOverloaded(): boolean
  /** Returns the largest of the packet sizes that reaches the peer. */
  probe(sizes: readonly number[]): Promise<number | undefined>
  tunnel: TunnelChecks
  /** Opens a connection to the peer's node, which passes it to its link's `accept`. */
  connect(): Promise<Duplex>
  onChange(): void
}

export type LinkState = {
  /** Absent until a probe has been answered. */
  pathMtu?: number | undefined
  /** The endpoint of the TCP fallback, while either side needs it. */
  fallback?: string | undefined
  /**
   * What does not get through from this host, although the peer's node runs. `unknown`: a fallback
   * lasts, and this side has found no cause.
   */
  blocked?: 'udp' | 'udp-and-tcp' | 'udp-and-fallback' | TunnelFault | 'unknown' | undefined
  /** How often WireGuard may have been left with a wrong endpoint, such as a fallback that has ended. */
  endpointResets: number
}

const MIN_MTU = 576
const CHECK_INTERVAL_MS = 5_000
/** While nothing is in doubt, the checks share the wake-ups of the agent's others. */
const CALM_INTERVAL_MS = 2 * TICK_MS
/** A path whose MTU has grown is noticed after this many checks. */
const CHECKS_PER_SEARCH = 60
const RETRY = { firstMs: 250, maxMs: CHECK_INTERVAL_MS }
/** About half a minute, which is longer than a node takes to start or to be marked as down. */
const FAILURES_UNTIL_REPORT = 8
/** While the tunnel works, a node that misses fewer probes in a row counts as busy. */
const LOST_PROBES_UNTIL_CLOSED = 5
/** The router needs a moment to take a new fallback, and then a handshake. */
const MISSES_UNTIL_USELESS = 3

export const createPeerLink = (options: PeerLinkOptions) => {
  const { nodeAddress, router, isUp, probe, tunnel, connect, onChange } = options
  const wake = createWaker()
  let health = HEALTHY
  /** Why this side has asked for its fallback. */
  let cause: 'port' | 'tunnel' = 'port'
  let pathMtu: number | undefined
  let checks = 0
  let failures = 0
  let lostProbes = 0
  let checksOnFallback = 0
  let missesOnFallback = 0
  let endpointResets = 0
  let reported: LinkState['blocked']

  const resetEndpoint = (): void => {
    endpointResets++
    onChange()
  }
  const fallbacks = createLinkFallbacks({
    nodeAddress,
    router,
    onStart: onChange,
    onEnd: () => {
      // The router needs a moment to return to UDP.
      health = afterEcho(health, undefined)
      wake.now()
      resetEndpoint()
    },
  })

  const isReachable = async (): Promise<boolean> => {
    const answered = await probe([pathMtu ?? MIN_MTU, MIN_MTU])
    lostProbes = answered === undefined ? lostProbes + 1 : 0
    if (answered === undefined) return false
    if (answered === pathMtu && ++checks % CHECKS_PER_SEARCH !== 0) return true
    const previous = pathMtu
    pathMtu = (await probe(MTUS)) ?? pathMtu
    if (pathMtu !== previous) onChange()
    return true
  }

  /** Returns false if the peer's node does not answer over TCP. */
  const fallBack = async (reason: typeof cause): Promise<boolean> => {
    const connection = await connect().catch(() => undefined)
    if (!connection) return false
    // The probes may have been lost only because the peer's node was still starting.
    if (reason === 'port' && (await isReachable())) connection.destroy()
    else {
      cause = reason
      if (reason === 'tunnel') health = afterFallback(health, monotonicNow())
      await fallbacks.startOwn(connection).catch(() => connection.destroy())
    }
    return true
  }

  const worksOverUdp = async (echo: Echo | undefined): Promise<boolean> => {
    if (echo === 'unrouted' || (echo === undefined && cause === 'port')) return true
    if (echo !== 'answered' || isHeld(health, monotonicNow())) return false
    const trial = await tunnel.tryUdp(fallbacks.divert)
    if (trial === 'dropped') health = afterDrop(health)
    return trial === 'passed'
  }

  /** Returns whether there is a path, as far as the probes tell. */
  const check = async (): Promise<boolean> => {
    const [isOpen, echo] = await Promise.all([isReachable(), tunnel.echo()])
    missesOnFallback = echo === 'silent' && fallbacks.endpoint() ? missesOnFallback + 1 : 0
    // Silence while the whole path is down says nothing about WireGuard's packets.
    health = afterEcho(health, isOpen ? echo : undefined)
    if (echo === 'answered' && !fallbacks.endpoint()) health = afterReturn(health, monotonicNow())
    if (fallbacks.endpoint() && needsEndpointReset(health)) resetEndpoint()
    if (fallbacks.hasOwn()) {
      if (!(isOpen && (await worksOverUdp(echo)))) return true
      health = afterReturn(health, monotonicNow())
      fallbacks.endOwn()
    } else if (!isOpen) {
      const works = echo === 'answered'
      if (works && (lostProbes < LOST_PROBES_UNTIL_CLOSED || options.isOverloaded())) return true
      // If the peer's node does not answer over TCP either, nothing is known about the UDP path.
      return (await fallBack('port')) || works
    } else if (needsFallback(health)) await fallBack('tunnel')
    else if (echo === 'silent') wake.now()
    return true
  }

  const findBlocked = (): LinkState['blocked'] => {
    const hasFallback = fallbacks.endpoint() !== undefined
    const probesUntilClosed = cause === 'port' ? 1 : LOST_PROBES_UNTIL_CLOSED
    if (fallbacks.isOwnActive() && lostProbes >= probesUntilClosed)
      return missesOnFallback >= MISSES_UNTIL_USELESS ? 'udp-and-fallback' : 'udp'
    if (failures >= FAILURES_UNTIL_REPORT && !hasFallback) return 'udp-and-tcp'
    // A host that answers nothing at all is about to be reported as lost.
    const fault = failures === 0 ? findTunnelFault(health, hasFallback, monotonicNow()) : undefined
    const isLasting = hasFallback && checksOnFallback >= FAILURES_UNTIL_REPORT
    return fault ?? (isLasting ? 'unknown' : undefined)
  }

  return {
    state: (): LinkState => ({
      pathMtu,
      fallback: fallbacks.endpoint(),
      blocked: findBlocked(),
      endpointResets,
    }),
    /** Checks the path now. */
    wake: wake.now,
    /** This side of a fallback that the peer asks for. */
    accept: fallbacks.accept,
    run: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        const isWatched = isUp() || fallbacks.hasOwn()
        if (!isWatched) [health, lostProbes] = [HEALTHY, 0]
        const isSettled = !isWatched || (await check())
        failures = isSettled ? 0 : failures + 1
        checksOnFallback = fallbacks.endpoint() ? checksOnFallback + 1 : 0
        const blocked = findBlocked()
        if (blocked !== reported) onChange()
        reported = blocked
        const isCalm = lostProbes + health.misses + checksOnFallback === 0
        const intervalMs = isCalm ? CALM_INTERVAL_MS : CHECK_INTERVAL_MS
        await wake.next(isSettled ? alignedDelayMs(intervalMs) : backoffMs(failures, RETRY), signal)
      }
      fallbacks.stop()
    },
  }
}

export type PeerLink = ReturnType<typeof createPeerLink>
