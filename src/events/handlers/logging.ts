import type { Readable } from 'node:stream'
import type { Logger } from '../../lib/log.ts'
import { readThrottled } from './read-throttled.ts'

const MAX_LINES_PER_SECOND = 20
const MAX_LINE_LENGTH = 1_000
const MAX_BYTES_PER_SECOND = 1024 * 1024

/** Copies a handler's output to the node's log, 20 lines a second, and counts the rest. */
export const createLineLogger = (handler: string, log: Logger) => {
  let windowStart = performance.now()
  let logged = 0
  let suppressed = 0
  return (stream: string, line: string): void => {
    if (line.trim() === '') return
    if (performance.now() - windowStart >= 1_000) {
      if (suppressed > 0)
        log.warn({ handler, lines: suppressed }, 'handler prints too much: some lines are left out')
      windowStart = performance.now()
      logged = 0
      suppressed = 0
    }
    if (logged++ < MAX_LINES_PER_SECOND) {
      log.info({ handler, [stream]: line.slice(0, MAX_LINE_LENGTH) }, 'handler printed')
    } else suppressed++
  }
}

export type LineLogger = ReturnType<typeof createLineLogger>

/** Logs a module's output line by line. At most 1 MB a second is read at all. */
export const logOutput = (
  streams: Readonly<Record<'stdout' | 'stderr', Readable>>,
  logLine: LineLogger,
): void => {
  for (const [name, stream] of Object.entries(streams)) {
    let rest = ''
    readThrottled(stream, {
      perSecond: MAX_BYTES_PER_SECOND,
      weigh: (chunk) => chunk.length,
      onData: (chunk) => {
        const lines = (rest + chunk.toString('utf8')).split('\n')
        rest = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH)
        for (const line of lines) logLine(name, line)
      },
    })
    stream.once('end', () => logLine(name, rest))
  }
}

const WARNING_INTERVAL_MS = 10_000

/**
 * Warns about each kind of problem at once, and then at most every 10 s with a count of the repeats.
 * A handler that fails a thousand times a second must not fill the log.
 */
export const createThrottledWarning = (log: Logger, now: () => number) => {
  const kinds = new Map<string, { warnedAt: number; more: number }>()
  return (kind: string, facts: object, message: string): void => {
    const previous = kinds.get(kind)
    if (previous && now() - previous.warnedAt < WARNING_INTERVAL_MS) {
      previous.more++
      return
    }
    log.warn({ ...facts, ...(previous?.more && { more: previous.more }) }, message)
    kinds.set(kind, { warnedAt: now(), more: 0 })
  }
}
