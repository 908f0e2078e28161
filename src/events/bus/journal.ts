import { closeSync, openSync, readFileSync, renameSync, writeFileSync, writeSync } from 'node:fs'
import type { Member } from '../../cluster/catalog/member.ts'
import { describeError } from '../../lib/errors.ts'
import { tryParseJson } from '../../lib/json-schemas.ts'
import type { Logger } from '../../lib/log.ts'
import type { EventRecord, HandlerResult } from './types.ts'

/** A line of the journal. `members` holds reported members, and `gone` the ids of reaped ones. */
export type JournalEntry =
  | {
      kind: 'state'
      last: number
      started: boolean
      newest: number
      seen: string[]
      members: Member[]
    }
  | { kind: 'event'; record: EventRecord; members?: readonly Member[]; gone?: readonly string[] }
  | { kind: 'handled'; index: number; id: string; handled: HandlerResult }
  | { kind: 'clock'; after: number }

const KINDS: readonly string[] = ['state', 'event', 'handled', 'clock']
const MAX_LINES = 4_000
const MAX_BYTES = 4 * 1024 * 1024
const RETRY_MS = 5_000

/** Parses a line; undefined if it is truncated, or of a kind from another version. */
export const parseJournalEntry = (line: string): JournalEntry | undefined => {
  // If the agent was killed during the write, nothing has acted on this entry.
  const entry = tryParseJson(line) as JournalEntry | null | undefined
  return entry && KINDS.includes(entry.kind) ? entry : undefined
}

type JournalOptions = {
  path: string
  /** The entries that reproduce the current state, to compact the file. */
  compacted(): readonly JournalEntry[]
  log: Logger
  now(): number
}

/** Returns no entries if the file is missing or unreadable. */
export const readJournal = (path: string, log: Logger): JournalEntry[] => {
  try {
    return readFileSync(path, 'utf8')
      .split('\n')
      .flatMap((line) => parseJournalEntry(line) ?? [])
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
      log.warn({ path, error: describeError(error) }, 'could not read the history of events')
    }
    return []
  }
}

/**
 * Appends entries to a file synchronously, so that they survive a killed agent. An event must be
 * recorded before anything acts on it, and must not wait for another; a write takes microseconds.
 * There is no fsync, since the file does not outlive the container.
 */
export const openJournal = ({ path, compacted, log, now }: JournalOptions) => {
  let fd: number | undefined
  let lines = 0
  let bytes = 0
  let failedAt = Number.NEGATIVE_INFINITY

  const close = (): void => {
    if (fd !== undefined) closeSync(fd)
    fd = undefined
  }
  const rewrite = (): void => {
    close()
    const text = compacted()
      .map((entry) => `${JSON.stringify(entry)}\n`)
      .join('')
    writeFileSync(`${path}.new`, text, { mode: 0o600 })
    renameSync(`${path}.new`, path)
    fd = openSync(path, 'a', 0o600)
    lines = 0
    bytes = 0
  }
  /** A failed write may leave a partial line, so the file is closed and later rewritten. */
  const attempt = (write: () => void): void => {
    try {
      write()
    } catch (error) {
      if (failedAt === Number.NEGATIVE_INFINITY) {
        log.warn(
          { path, error: describeError(error) },
          'could not save the history of events, trying again',
        )
      }
      failedAt = now()
      close()
    }
  }
  const recover = (): void => {
    if (now() - failedAt < RETRY_MS) return
    attempt(() => {
      rewrite()
      if (failedAt > 0) log.info({ path }, 'the history of events is saved again')
      failedAt = Number.NEGATIVE_INFINITY
    })
  }
  recover()

  return {
    /** Never throws: with a full disk the node continues from memory. */
    append: (entry: JournalEntry): void => {
      if (fd === undefined) {
        recover()
        return
      }
      const line = Buffer.from(`${JSON.stringify(entry)}\n`)
      const file = fd
      attempt(() => {
        if (writeSync(file, line) < line.length) throw new Error('short write')
        lines += 1
        bytes += line.length
        if (lines > MAX_LINES || bytes > MAX_BYTES) rewrite()
      })
    },
    close,
  }
}
