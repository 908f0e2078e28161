import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { ResolvConf } from './resolv-conf.ts'

export type UpstreamMonitorOptions = {
  resolvConf: Pick<ResolvConf, 'upstream' | 'askLast'>
  /** Whether a server says anything at all. */
  answers(server: string): Promise<boolean>
  log: Logger
  signal: AbortSignal
  lookMs?: number
}

/** One lost packet is no silence. */
const TRIES = 2

/**
 * Keeps silent servers behind the others that the container had. dnsmasq asks the first one alone until
 * the resolver of a child asks again, which takes seconds. It could ask all at once, but then the
 * quickest is believed: the one that fails, or that does not know the names of a private network.
 */
export const createUpstreamMonitor = (options: UpstreamMonitorOptions) => {
  const { resolvConf, answers, log, signal, lookMs = 5_000 } = options
  let said = ''

  const isSilent = async (server: string): Promise<boolean> => {
    for (let tries = 0; tries < TRIES; tries++) if (await answers(server)) return false
    return true
  }

  const say = (last: readonly string[]): void => {
    const text = last.join(', ')
    if (text === said) return
    said = text
    if (text === '') log.info({}, 'the name servers of this container answer again')
    else log.warn({}, `the name server ${text} does not answer: others are asked first`)
  }

  const order = async (): Promise<void> => {
    const servers = await resolvConf.upstream()
    // There is nothing to choose.
    if (servers.length < 2) return say([])
    const silent = await Promise.all(servers.map(isSilent))
    // The network is away, and no order is better than the present one.
    if (!silent.includes(false)) return
    const last = servers.filter((_, at) => silent[at])
    await resolvConf.askLast(last)
    say(last)
  }

  return {
    /** Looks once. */
    order,
    /** Looks again and again until the signal aborts. */
    watch: async (): Promise<void> => {
      while (!signal.aborted) {
        await pause(lookMs, signal)
        if (!signal.aborted) await order()
      }
    },
  }
}
