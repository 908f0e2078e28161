import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { splitHostPort } from '../../lib/net.ts'

type RefusedLine = Extract<SerfLogLine, { type: 'refused' }>

/** A source that keeps trying is logged again after this time. */
const LOG_INTERVAL_MS = 600_000
/** Further sources are counted but not logged, because UDP source addresses can be spoofed. */
const MAX_SOURCES = 32

type RefusedSource = { loggedAt: number; lastAt: number }

/**
 * Counts the packets and joins that Serf refuses because they are not from this cluster, and
 * produces one message per source. Serf itself logs every one, which can be thousands per second.
 */
export const createRefusalTracker = (now: () => number) => {
  const counts = { 'other-key': 0, 'no-key': 0, unreadable: 0 }
  const sources = new Map<string, RefusedSource>()

  const evictIdleSources = (): void => {
    const since = now() - LOG_INTERVAL_MS
    for (const [key, { lastAt }] of sources) if (lastAt < since) sources.delete(key)
  }
  return {
    /** Takes a line of Serf's log and returns the message to log for it, usually none. */
    onSerfLine: (line: SerfLogLine): { message: string; from: string } | undefined => {
      if (line.type !== 'refused') return undefined
      const reason = line.reason === 'unwanted-key' ? 'other-key' : line.reason
      counts[reason]++
      const from = splitHostPort(line.from).host
      const key = `${reason} ${from}`
      const source = sources.get(key)
      const at = now()
      if (source) source.lastAt = at
      if (source && at - source.loggedAt < LOG_INTERVAL_MS) return undefined
      if (!source && sources.size >= MAX_SOURCES) evictIdleSources()
      if (!source && sources.size >= MAX_SOURCES) return undefined
      sources.set(key, { loggedAt: at, lastAt: at })
      return { message: `${from} ${describeRefusal(line)}`, from }
    },
    /** The number of refusals since the start, by reason. */
    counts: (): Readonly<typeof counts> => ({ ...counts }),
  }
}

const JOIN_MESSAGES: Readonly<Record<RefusedLine['reason'], string>> = {
  'other-key':
    'tried to join with the secret of another cluster, or with an old gossip key: refused',
  'unwanted-key': 'tried to join with encryption, but this cluster has none: refused',
  'no-key': 'tried to join without a secret: refused',
  unreadable: 'sends data that is not from Serf: refused and counted',
}

const describeRefusal = ({ isJoin, reason }: RefusedLine): string =>
  isJoin
    ? JOIN_MESSAGES[reason]
    : 'sends packets that do not belong to this cluster: refused and counted'
