import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import type { Logger } from '../../lib/log.ts'

/** Other components report these lines in clearer words, and only once. */
const REPORTED_ELSEWHERE: readonly SerfLogLine['type'][] = ['refused', 'udp-blocked', 'join-failed']
/** Serf replays this many of its last lines to a new listener. */
const REPLAYED_LINES = 512

/** Logs the warnings and errors in Serf's log, each line once. */
export const createSerfLog = (log: Logger) => {
  const printed = new Set<string>()
  return ({ type, at, level, message }: SerfLogLine): void => {
    const isProblem = level === 'WARN' || level === 'ERR'
    const key = `${at} ${message}`
    if (!isProblem || REPORTED_ELSEWHERE.includes(type) || printed.has(key)) return
    printed.add(key)
    const [oldest] = printed
    if (printed.size > REPLAYED_LINES && oldest !== undefined) printed.delete(oldest)
    const print = level === 'ERR' ? log.error : log.warn
    print({ at }, `serf: ${message.split('\n', 1)[0]}`)
  }
}
