import type { Readable } from 'node:stream'
import type { Logger } from '../../lib/log.ts'
import { readThrottled } from './read-throttled.ts'

const LINES_EACH_SECOND = 20
const LINE_LIMIT = 1_000
const BYTES_EACH_SECOND = 1024 * 1024

/** Puts a line of a handler into the node's log, 20 in a second; the others as a number. */
export const createLineLogger = (handler: string, log: Logger) => {
  let began = performance.now()
  let said = 0
  let more = 0
  return (stream: string, line: string): void => {
    if (line.trim() === '') return
    if (performance.now() - began >= 1_000) {
      if (more > 0)
        log.warn({ handler, lines: more }, 'handler prints too much: some lines are left out')
      began = performance.now()
      said = 0
      more = 0
    }
    if (said++ < LINES_EACH_SECOND) {
      log.info({ handler, [stream]: line.slice(0, LINE_LIMIT) }, 'handler printed')
    } else more++
  }
}

export type LineLogger = ReturnType<typeof createLineLogger>

/** Says what a module prints, a line at a time; no more than 1 MB in a second is read at all. */
export const logOutput = (
  streams: Readonly<Record<'stdout' | 'stderr', Readable>>,
  say: LineLogger,
): void => {
  for (const [name, stream] of Object.entries(streams)) {
    let rest = ''
    readThrottled(stream, {
      most: BYTES_EACH_SECOND,
      weigh: (chunk) => chunk.length,
      onData: (chunk) => {
        const lines = (rest + chunk.toString('utf8')).split('\n')
        rest = (lines.pop() ?? '').slice(0, LINE_LIMIT)
        for (const line of lines) say(name, line)
      },
    })
    stream.once('end', () => say(name, rest))
  }
}

const EVERY_MS = 10_000

/**
 * Warns of each kind of trouble once, then at most every 10 s with how often it came meanwhile: a
 * handler that fails a thousand times a second must not fill the log.
 */
export const createThrottledWarning = (log: Logger, now: () => number) => {
  const kinds = new Map<string, { saidAt: number; more: number }>()
  return (kind: string, facts: object, message: string): void => {
    const before = kinds.get(kind)
    if (before && now() - before.saidAt < EVERY_MS) {
      before.more++
      return
    }
    log.warn({ ...facts, ...(before?.more && { more: before.more }) }, message)
    kinds.set(kind, { saidAt: now(), more: 0 })
  }
}

export type SaySeldom = ReturnType<typeof createThrottledWarning>
