// Ends the connections with a host that is down, and whose router is silent too. Unlike
// `absent-peers.ts`, this also follows hosts without replicas and fenced ones, and their return.
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { PeerCheck, PeerCheckResult } from '../router/reset-connections.ts'
import type { TopologyPeer } from '../topology/topology.ts'

export type WatchedPeer = Pick<TopologyPeer, 'id' | 'name' | 'isUp' | 'addresses'> &
  Pick<PeerCheck, 'transits'>

type LostPeerWatchOptions = {
  check(request: PeerCheck): Promise<PeerCheckResult>
  intervalMs?: number
  log: Logger
  signal: AbortSignal
}

const INTERVAL_MS = 4_000
/** A host may be gone for weeks. */
const MAX_INTERVAL_FACTOR = 8

/** Does nothing until a host goes down. */
export const createLostPeerWatch = (options: LostPeerWatchOptions) => {
  const { intervalMs = INTERVAL_MS, log, signal } = options
  const retry = { firstMs: intervalMs, maxMs: MAX_INTERVAL_FACTOR * intervalMs }
  let peers = new Map<string, WatchedPeer>()
  /** By host id. Each ends when its host goes down, comes back or is removed. */
  const watches = new Map<string, AbortController>()
  let isFailing = false

  /** Whether the router is silent. Undefined if this host's own could not ask. */
  const check = async (peer: WatchedPeer, mayReset: boolean): Promise<boolean | undefined> => {
    const { name, transits, addresses } = peer
    try {
      const { isSilent, count } = await options.check({ transits, addresses, mayReset })
      isFailing = false
      const text = isSilent
        ? `reset the connections with ${name}, which is down and whose router does not answer`
        : `reset the connections that ${name} still had open from before its outage`
      if (count > 0) log.info({ connections: count }, text)
      return isSilent
    } catch (error) {
      if (!signal.aborted && !isFailing)
        log.warn({ error: describeError(error) }, `could not check the connections with ${name}`)
      isFailing = true
      return undefined
    }
  }

  /** `former` has its addresses from before: a `direct` service takes its own to another host. */
  const watchOutage = async (first: WatchedPeer, former: readonly string[], until: AbortSignal) => {
    let peer: WatchedPeer = { ...first, addresses: [...new Set([...first.addresses, ...former])] }
    log.info({}, `${first.name} is down; its connections end unless its router answers`)
    // A router that runs without its node may miss one ping.
    for (let misses = 0, hasAnswered = false; !until.aborted; peer = peers.get(peer.id) ?? peer) {
      const isSilent = await check(peer, !hasAnswered || misses > 0)
      hasAnswered ||= isSilent === false
      if (isSilent !== undefined) misses = isSilent ? misses + 1 : 0
      await pause(backoffMs(Math.max(misses - 1, 0), retry), until)
    }
  }

  const watchReturn = async (peer: WatchedPeer, until: AbortSignal): Promise<void> => {
    for (let misses = 0; !until.aborted && (await check(peer, false)) !== false; misses++)
      await pause(backoffMs(misses, { ...retry, firstMs: intervalMs / 8 }), until)
  }

  return {
    update: (current: readonly WatchedPeer[]): void => {
      const previous = peers
      peers = new Map(current.map((peer) => [peer.id, peer]))
      for (const id of new Set([...previous.keys(), ...peers.keys()])) {
        const before = previous.get(id)
        const peer = peers.get(id)
        if (peer && peer.isUp === (before?.isUp ?? true)) continue
        watches.get(id)?.abort()
        watches.delete(id)
        if (!peer) continue
        const watch = new AbortController()
        watches.set(id, watch)
        const until = AbortSignal.any([signal, watch.signal])
        if (peer.isUp) void watchReturn(peer, until)
        else void watchOutage(peer, before?.addresses ?? [], until)
      }
    },
  }
}
