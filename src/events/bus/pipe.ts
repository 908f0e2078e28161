import { execFile } from 'node:child_process'
import { closeSync, constants, fstatSync, openSync } from 'node:fs'
import { lstat } from 'node:fs/promises'
import { Socket } from 'node:net'
import { promisify } from 'node:util'
import { createWaker } from '../../lib/async.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { removePath } from '../../lib/files.ts'
import { tryParseJson } from '../../lib/json-schemas.ts'
import type { Logger } from '../../lib/log.ts'
import { pause, RESYNC_MS } from '../../lib/time.ts'

/** A line is buffered until it ends. Larger payloads must use HTTP or the CLI. */
const MAX_LINE_LENGTH = 64 * 1024
const CHECK_MS = 2_000
const MAX_CONCURRENT_EMITS = 16
/** Invalid lines that are logged individually between two checks. */
const MAX_WARNINGS_PER_CHECK = 5

class PipeError extends SerfnodeError<'line'> {}

/** Parses a line `["name", payload]`. Throws PipeError, naming what it found instead. */
export const parseLine = (line: string): { name: string; payload: string } => {
  const invalid = (found: string): PipeError =>
    new PipeError('line', `expected ["event name", {payload}], found ${found}`)
  const value = tryParseJson(line)
  if (value === undefined) throw invalid(JSON.stringify(line.slice(0, 80)))
  if (!Array.isArray(value)) throw invalid(JSON.stringify(value).slice(0, 80))
  const [name, payload] = value
  if (typeof name !== 'string') throw invalid(`a name that is ${JSON.stringify(name) ?? 'missing'}`)
  if (value.length > 2) throw invalid(`a list of ${value.length}`)
  return { name, payload: payload === undefined ? '' : JSON.stringify(payload) }
}

/** Splits a stream into lines. A line over the limit is dropped entirely, and reported. */
export const createLineSplitter = (onLine: (line: string) => void, onTooLong: () => void) => {
  let rest = ''
  let dropping = false
  return (chunk: string): void => {
    const parts = (rest + chunk).split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) {
      if (dropping) dropping = false
      else if (part.length > MAX_LINE_LENGTH) onTooLong()
      else if (part.trim() !== '') onLine(part)
    }
    if (rest.length > MAX_LINE_LENGTH) {
      if (!dropping) onTooLong()
      dropping = true
      rest = ''
    }
  }
}

type EventPipeOptions = {
  path: string
  /** Emits the event. A rejection is logged, and reading continues. */
  emit(name: string, payload: string): Promise<void>
  log: Logger
  signal: AbortSignal
}

/**
 * Serves the event pipe of 2015, to which any process in the node or its children can write one
 * `["name", {payload}]` per line. The pipe is recreated if it is removed. Returns on abort.
 */
export const servePipe = async ({ path, emit, log, signal }: EventPipeOptions): Promise<void> => {
  while (!signal.aborted) {
    try {
      await ensurePipe(path)
      await readPipe({ path, emit, log, signal })
    } catch (error) {
      log.warn({ path, error: describeError(error) }, 'event pipe: could not open it, trying again')
    }
    await pause(CHECK_MS, signal)
  }
}

const ensurePipe = async (path: string): Promise<void> => {
  const stats = await lstat(path).catch(() => undefined)
  if (stats?.isFIFO()) return
  if (stats) await removePath(path)
  // Node.js has no mkfifo. The mode is set here, because a later chmod would follow a link.
  await promisify(execFile)('mkfifo', ['-m', '0666', path], { timeout: 5_000 })
}

const readPipe = async ({ path, emit, log, signal }: EventPipeOptions): Promise<void> => {
  // Open for writing too, so that the reader sees no EOF when a writer closes.
  const { O_RDWR, O_NONBLOCK, O_NOFOLLOW } = constants
  // A raw descriptor, because the socket closes it. Opening a FIFO this way never blocks.
  const fd = openSync(path, O_RDWR | O_NONBLOCK | O_NOFOLLOW)
  const opened = fstatSync(fd)
  if (!opened.isFIFO()) {
    closeSync(fd)
    throw new PipeError('line', `${path} is not a pipe any more`)
  }
  const socket = new Socket({ fd, readable: true, writable: false })
  const warnings = createLimitedWarnings(log, path)
  const track = createBackpressure(MAX_CONCURRENT_EMITS, socket)
  const split = createLineSplitter(
    (line) => {
      try {
        const { name, payload } = parseLine(line)
        track(emit(name, payload).catch((error: unknown) => warnings.add(describeError(error))))
      } catch (error) {
        warnings.add(describeError(error))
      }
    },
    () => warnings.add(`longer than ${MAX_LINE_LENGTH} characters`),
  )
  const broken = new AbortController()
  const reading = AbortSignal.any([signal, broken.signal])
  try {
    socket.setEncoding('utf8')
    socket.on('data', split)
    socket.once('error', () => broken.abort())
    const guard = createFileChangeGuard([path])
    const wake = createWaker()
    let isInPlace = true
    const check = async (): Promise<boolean> => {
      isInPlace = (await lstat(path).catch(() => undefined))?.ino === opened.ino
      return isInPlace
    }
    while (isInPlace && !reading.aborted) {
      // A write counts as a change too.
      await wake.next(guard.watch(wake.now) ? RESYNC_MS : CHECK_MS, reading)
      warnings.flush()
      await guard.runIfChanged(check, { isNew: false })
    }
  } finally {
    socket.destroy()
  }
}

/** Backpressure: stops reading the pipe while `limit` events are being emitted. */
const createBackpressure = (limit: number, socket: Socket) => {
  let running = 0
  return (emitting: Promise<void>): void => {
    if (++running >= limit) socket.pause()
    void emitting.then(() => {
      if (--running < limit) socket.resume()
    })
  }
}

/** Logs the first few invalid lines individually, and the rest as a count. */
const createLimitedWarnings = (log: Logger, path: string) => {
  let logged = 0
  let suppressed = 0
  return {
    add: (reason: string): void => {
      if (logged++ < MAX_WARNINGS_PER_CHECK)
        log.warn({ path, reason }, 'event pipe: ignored an invalid line')
      else suppressed++
    },
    flush: (): void => {
      if (suppressed > 0)
        log.warn({ path, lines: suppressed }, 'event pipe: ignored more invalid lines')
      logged = 0
      suppressed = 0
    },
  }
}
