// Watches the UDP path to one other host: measures its MTU, and opens the TCP fallback while it is blocked.

import { type Duplex, pipeline } from 'node:stream'
import { createWaker } from '../../lib/async.ts'
import { alignedDelayMs, backoffMs } from '../../lib/time.ts'
import type { Fallback, FallbackOptions } from './tcp-fallback.ts'

export type PeerLinkOptions = FallbackOptions & {
  /** Whether the peer's node runs, without which no probe is answered. */
  isUp(): boolean
  /** Returns the largest of the packet sizes that reaches the peer. */
  probe(sizes: readonly number[]): Promise<number | undefined>
  /** Opens a connection to the peer's node, which passes it to its link's `accept`. */
  connect(): Promise<Duplex>
  onChange(): void
}

export type LinkState = {
  /** Absent until a probe has been answered. */
  pathMtu?: number | undefined
  /** The endpoint of the TCP fallback, while either side needs it. */
  fallback?: string | undefined
  /** What does not get through from this host, although the peer's node runs. */
  blocked?: 'udp' | 'udp-and-tcp' | undefined
  /** The number of fallbacks that have ended. WireGuard may still send to one of them. */
  endedFallbacks: number
}

/** The MTUs of Ethernet, PPPoE, clouds, overlays and VPNs, and the smallest that IPv4 promises. */
const MTUS = [1500, 1492, 1480, 1460, 1450, 1420, 1400, 1380, 1340, 1280, 1200, 1000, 576]
const MIN_MTU = 576
const CHECK_INTERVAL_MS = 5_000
/** A path whose MTU has grown is noticed after this many checks. */
const CHECKS_PER_SEARCH = 60
const RETRY = { firstMs: 250, maxMs: CHECK_INTERVAL_MS }
/** About half a minute, which is longer than a node takes to start or to be marked as down. */
const FAILURES_UNTIL_REPORT = 8

export const createPeerLink = (options: PeerLinkOptions) => {
  const { isUp, probe, connect, onChange } = options
  const wake = createWaker()
  const open = new Set<Fallback>()
  const active = new Set<Fallback>()
  /** The fallback that this side has asked for. Each side ends only its own. */
  let own: Fallback | undefined
  let pathMtu: number | undefined
  let checks = 0
  let failures = 0
  let endedFallbacks = 0
  let isStopped = false

  const isReachable = async (): Promise<boolean> => {
    const answered = await probe([pathMtu ?? MIN_MTU, MIN_MTU])
    if (answered === undefined) return false
    if (answered === pathMtu && ++checks % CHECKS_PER_SEARCH !== 0) return true
    const previous = pathMtu
    pathMtu = (await probe(MTUS)) ?? pathMtu
    if (pathMtu !== previous) onChange()
    return true
  }

  const addFallback = async (): Promise<Fallback> => {
    const { openFallback } = await import('./tcp-fallback.ts')
    const fallback = await openFallback(options)
    open.add(fallback)
    fallback.stream.once('active', () => {
      active.add(fallback)
      onChange()
    })
    fallback.stream.once('close', () => {
      open.delete(fallback)
      if (own === fallback) own = undefined
      if (!active.delete(fallback)) return
      endedFallbacks++
      wake.now()
      onChange()
    })
    if (isStopped) fallback.stream.destroy()
    return fallback
  }

  const fallBack = async (): Promise<void> => {
    const connection = await connect()
    const close = (): void => void connection.destroy()
    try {
      // The probes may have been lost only because the peer's node was still starting.
      if (await isReachable()) return close()
      own = await addFallback()
    } catch (error) {
      close()
      throw error
    }
    pipeline(connection, own.stream, connection, close)
    own.sendHeartbeat()
  }

  /** Returns whether there is a path. */
  const check = async (): Promise<boolean> => {
    if (await isReachable()) own?.stream.destroy()
    // If the peer's node does not answer over TCP either, nothing is known about the UDP path.
    else if (!own)
      return fallBack().then(
        () => true,
        () => false,
      )
    return true
  }

  const findBlocked = (): LinkState['blocked'] => {
    if (own && active.has(own)) return 'udp'
    return failures >= FAILURES_UNTIL_REPORT && active.size === 0 ? 'udp-and-tcp' : undefined
  }

  return {
    state: (): LinkState => ({
      pathMtu,
      fallback: [...active].at(-1)?.endpoint,
      blocked: findBlocked(),
      endedFallbacks,
    }),
    /** Checks the path now. */
    wake: wake.now,
    /** This side of a fallback that the peer asks for. */
    accept: async (): Promise<Duplex> => (await addFallback()).stream,
    run: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        const isSettled = !(isUp() || own) || (await check())
        const wasBlocked = findBlocked()
        failures = isSettled ? 0 : failures + 1
        if (findBlocked() !== wasBlocked) onChange()
        await wake.next(
          isSettled ? alignedDelayMs(CHECK_INTERVAL_MS) : backoffMs(failures, RETRY),
          signal,
        )
      }
      isStopped = true
      for (const { stream } of open) stream.destroy()
    },
  }
}

export type PeerLink = ReturnType<typeof createPeerLink>
