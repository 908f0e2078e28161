import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { splitHostPort } from '../../lib/net.ts'

type Refused = Extract<SerfLogLine, { type: 'refused' }>

/** A source that keeps trying is logged again after this time. */
const AGAIN_MS = 600_000
/** Further sources are counted but not logged, since a sender of packets can make up addresses. */
const MOST_SOURCES = 32

type Source = { saidAt: number; lastAt: number }

/**
 * Counts the packets and joins that Serf refuses because they are not of this cluster, and gives one
 * message for each source: Serf logs every one of them, which may be thousands in a second.
 */
export const createRefusalTracker = (now: () => number) => {
  const counts = { 'other-key': 0, 'no-key': 0, unreadable: 0 }
  const sources = new Map<string, Source>()

  const forgetOld = (): void => {
    const since = now() - AGAIN_MS
    for (const [key, { lastAt }] of sources) if (lastAt < since) sources.delete(key)
  }
  return {
    /** The message to log for a line of Serf's log; usually undefined. */
    line: (line: SerfLogLine): { message: string; from: string } | undefined => {
      if (line.type !== 'refused') return undefined
      const reason = line.reason === 'unwanted-key' ? 'other-key' : line.reason
      counts[reason]++
      const from = splitHostPort(line.from).host
      const key = `${reason} ${from}`
      const source = sources.get(key)
      const at = now()
      if (source) source.lastAt = at
      if (source && at - source.saidAt < AGAIN_MS) return undefined
      if (!source && sources.size >= MOST_SOURCES) forgetOld()
      if (!source && sources.size >= MOST_SOURCES) return undefined
      sources.set(key, { saidAt: at, lastAt: at })
      return { message: `${from} ${wordsOf(line)}`, from }
    },
    /** How many were refused since the start, by reason. */
    counts: (): Readonly<typeof counts> => ({ ...counts }),
  }
}

const JOINS: Readonly<Record<Refused['reason'], string>> = {
  'other-key':
    'tried to join with the secret of another cluster, or with an old gossip key: refused',
  'unwanted-key': 'tried to join with encryption, but this cluster has none: refused',
  'no-key': 'tried to join without a secret: refused',
  unreadable: 'sends data that is not from Serf: refused and counted',
}

const wordsOf = ({ isJoin, reason }: Refused): string =>
  isJoin ? JOINS[reason] : 'sends packets that do not belong to this cluster: refused and counted'
