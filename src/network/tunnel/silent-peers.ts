// Pings the router of a host as soon as gossip suspects that host. Serf needs another four seconds
// for its verdict, in which the scheduler can prepare the failover.
import { monotonicNow } from '../../lib/time.ts'

export type PingedPeer = {
  id: string
  member: string
  /** Where its router has to answer. Without any, silence would prove nothing. */
  transits: readonly string[]
  /** Another host has found it silent. */
  isReported: boolean
}

type SilentPeerWatchOptions = {
  /** Sends requests for a few seconds. `answered` comes at once, undefined if this host cannot ask. */
  ping(addresses: readonly string[]): Promise<'answered' | 'silent' | undefined>
  /** Called when `silent` would return something else. */
  onChange(): void
  timing?: typeof TIMING
  signal: AbortSignal
}

const TIMING = {
  /** Time for the answers to two requests. */
  silentAfterMs: 750,
  /** From the last suspicion. By then every host has Serf's verdict. */
  watchMs: 10_000,
}

/** Does nothing until a host is suspected. */
export const createSilentPeerWatch = (options: SilentPeerWatchOptions) => {
  const { ping, onChange, timing = TIMING, signal } = options
  let peers = new Map<string, PingedPeer>()
  /** By host id, for those that are being pinged. */
  const watchedUntil = new Map<string, number>()
  const silent = new Set<string>()

  const watch = async ({ id, transits }: PingedPeer): Promise<void> => {
    const isDue = (): boolean => !signal.aborted && monotonicNow() < (watchedUntil.get(id) ?? 0)
    const timer = setTimeout(() => {
      silent.add(id)
      onChange()
    }, timing.silentAfterMs).unref()
    while (isDue() && (await ping(transits)) === 'silent');
    clearTimeout(timer)
    watchedUntil.delete(id)
    if (silent.delete(id)) onChange()
  }

  const suspect = (peer: PingedPeer): void => {
    if (peer.transits.length === 0) return
    const isWatched = watchedUntil.has(peer.id)
    watchedUntil.set(peer.id, monotonicNow() + timing.watchMs)
    if (!isWatched) void watch(peer)
  }

  return {
    update: (current: readonly PingedPeer[]): void => {
      // Only a new report counts, or two hosts would keep each other pinging.
      for (const peer of current)
        if (peer.isReported && !peers.get(peer.id)?.isReported) suspect(peer)
      peers = new Map(current.map((peer) => [peer.id, peer]))
    },
    /** Serf's probe of this member has failed. */
    onSuspicion: (member: string): void => {
      for (const peer of peers.values()) if (peer.member === member) suspect(peer)
    },
    /** The ids of the suspected hosts whose router has answered no request so far. */
    silent: (): string[] => [...silent],
  }
}
