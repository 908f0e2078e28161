// The TCP fallbacks between this host and one peer. Either side may ask for one, and ends only its own.

import type { Duplex } from 'node:stream'
import { joinStreams } from '../../lib/net.ts'
import type { Fallback, FallbackOptions } from './tcp-fallback.ts'
import type { Divert } from './tunnel-checks.ts'

type LinkFallbacksOptions = FallbackOptions & {
  onStart(): void
  onEnd(): void
}

export const createLinkFallbacks = (options: LinkFallbacksOptions) => {
  const open = new Set<Fallback>()
  const active = new Set<Fallback>()
  let own: Fallback | undefined
  let diversion: { length: number; onDatagram(datagram: Buffer): void } | undefined
  let isStopped = false

  const intercept = (datagram: Buffer): boolean => {
    if (datagram.length !== diversion?.length) return false
    diversion.onDatagram(datagram)
    diversion = undefined
    return true
  }

  const add = async (): Promise<Fallback> => {
    const { openFallback } = await import('./tcp-fallback.ts')
    const fallback = await openFallback(options, intercept)
    open.add(fallback)
    fallback.stream.once('active', () => {
      active.add(fallback)
      options.onStart()
    })
    fallback.stream.once('close', () => {
      open.delete(fallback)
      if (own === fallback) own = undefined
      if (active.delete(fallback)) options.onEnd()
    })
    if (isStopped) fallback.stream.destroy()
    return fallback
  }

  const divert: Divert = (length, onDatagram) => {
    diversion = { length, onDatagram }
    return () => {
      diversion = undefined
    }
  }

  return {
    /** Where the router must send the peer's datagrams, while either side needs a fallback. */
    endpoint: (): string | undefined => [...active].at(-1)?.endpoint,
    hasOwn: (): boolean => own !== undefined,
    isOwnActive: (): boolean => own !== undefined && active.has(own),
    startOwn: async (connection: Duplex): Promise<void> => {
      own = await add()
      joinStreams(connection, own.stream)
      own.sendHeartbeat()
    },
    endOwn: (): void => void own?.stream.destroy(),
    accept: async (): Promise<Duplex> => (await add()).stream,
    divert,
    stop: (): void => {
      isStopped = true
      for (const { stream } of open) stream.destroy()
    },
  }
}
