import type { Duplex } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import type { RunCheck } from './check-session.ts'
import { probePath } from './path-probe.ts'
import { createPeerLink, type LinkState, type PeerLink } from './peer-link.ts'
import type { FallbackOptions } from './tcp-fallback.ts'
import { type CheckTarget, createTunnelChecks } from './tunnel-checks.ts'

/** Another host. `port` is that of its tunnel for UDP, and that of its proxy for TCP. */
export type LinkTarget = CheckTarget & { member: string; isUp: boolean }

type PeerLinksOptions = FallbackOptions & {
  /** This host's id. */
  self: string
  runCheck: RunCheck
  /** That host or this one, if either is overloaded. */
  findOverloaded(hostId: string): string | undefined
  connect(target: LinkTarget): Promise<Duplex>
  onChange(): void
  signal: AbortSignal
}

type Entry = { target: LinkTarget; link: PeerLink; stop: AbortController }

/** Runs one link for each other host, until the signal aborts. */
export const createPeerLinks = (options: PeerLinksOptions) => {
  const { self, runCheck, findOverloaded, connect, signal, ...shared } = options
  const entries = new Map<string, Entry>()

  const start = (target: LinkTarget): void => {
    const link = createPeerLink({
      ...shared,
      isUp: () => entry.target.isUp,
      isOverloaded: () => findOverloaded(target.hostId) !== undefined,
      probe: (sizes) => probePath(entry.target, sizes),
      tunnel: createTunnelChecks(runCheck, self, () => entry.target),
      connect: () => connect(entry.target),
    })
    const entry: Entry = { target, link, stop: new AbortController() }
    entries.set(target.hostId, entry)
    void link.run(entry.stop.signal)
  }

  const update = (targets: readonly LinkTarget[]): void => {
    for (const [id, { target, stop }] of entries) {
      // A connection to the old address would be silent for a while before it counts as dead.
      if (targets.some(({ hostId, address }) => hostId === id && address === target.address))
        continue
      stop.abort()
      entries.delete(id)
    }
    for (const target of signal.aborted ? [] : targets) {
      const entry = entries.get(target.hostId)
      if (!entry) start(target)
      else if (!isDeepStrictEqual(entry.target, target)) {
        entry.target = target
        entry.link.wake()
      }
    }
  }
  signal.addEventListener('abort', () => update([]), { once: true })

  return {
    update,
    /** By host id. */
    states: (): Map<string, LinkState> =>
      new Map([...entries].map(([id, { link }]) => [id, link.state()])),
    /** Undefined if there is no link to that host. */
    accept: (hostId: string): Promise<Duplex> | undefined => entries.get(hostId)?.link.accept(),
  }
}
