import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import type { Logger } from '../../lib/log.ts'

/** These are reported in our own words, and once. */
const REPORTED: readonly SerfLogLine['type'][] = ['refused', 'udp-blocked', 'join-failed']
/** Serf sends this many of its last lines to a new listener. */
const LAST = 512

/** Prints the warnings and errors of Serf's log, each line once. */
export const createSerfLog = (log: Logger) => {
  const printed = new Set<string>()
  return ({ type, at, level, message }: SerfLogLine): void => {
    const isProblem = level === 'WARN' || level === 'ERR'
    const key = `${at} ${message}`
    if (!isProblem || REPORTED.includes(type) || printed.has(key)) return
    printed.add(key)
    const [oldest] = printed
    if (printed.size > LAST && oldest !== undefined) printed.delete(oldest)
    const print = level === 'ERR' ? log.error : log.warn
    print({ at }, `serf: ${message.split('\n', 1)[0]}`)
  }
}
