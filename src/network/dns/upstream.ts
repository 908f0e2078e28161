import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import type { ResolvConf } from './resolv-conf.ts'

type UpstreamMonitorOptions = {
  resolvConf: Pick<ResolvConf, 'upstream' | 'demote'>
  /** Whether a server responds at all. */
  answers(server: string): Promise<boolean>
  log: Logger
  signal: AbortSignal
  intervalMs?: number
}

/** One lost packet does not make a server dead. */
const PROBE_ATTEMPTS = 2

/**
 * Moves dead upstream servers to the end of dnsmasq's list. dnsmasq queries only the first one until a
 * child's resolver retries, which takes seconds. It could query all at once, but then the fastest
 * answer wins, which may be a failure, or come from a server that lacks a private network's names.
 */
export const createUpstreamMonitor = (options: UpstreamMonitorOptions) => {
  const { resolvConf, answers, log, signal, intervalMs = TICK_MS } = options
  let reported = ''

  const isDead = async (server: string): Promise<boolean> => {
    for (let attempt = 0; attempt < PROBE_ATTEMPTS; attempt++)
      if (await answers(server)) return false
    return true
  }

  const report = (demoted: readonly string[]): void => {
    const text = demoted.join(', ')
    if (text === reported) return
    reported = text
    if (text === '') log.info({}, 'the name servers of this container answer again')
    else log.warn({}, `the name server ${text} does not answer: others are queried first`)
  }

  const order = async (): Promise<void> => {
    const servers = await resolvConf.upstream()
    // With one server there is nothing to reorder.
    if (servers.length < 2) return report([])
    const dead = await Promise.all(servers.map(isDead))
    // If none answers, the network is down, and no order is better than the current one.
    if (!dead.includes(false)) return
    const demoted = servers.filter((_, i) => dead[i])
    await resolvConf.demote(demoted)
    report(demoted)
  }

  return {
    /** Probes and reorders once. */
    order,
    /** Repeats `order` until the signal aborts. */
    watch: async (): Promise<void> => {
      while (!signal.aborted) {
        await pause(alignedDelayMs(intervalMs), signal)
        if (!signal.aborted) await order()
      }
    },
  }
}
