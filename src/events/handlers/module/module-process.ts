import type { ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import { capture, summarizeOutput } from '../capture.ts'
import { HandlerError } from '../errors.ts'
import { type LineLogger, logOutput } from '../logging.ts'
import { readThrottled } from '../read-throttled.ts'
import type { Sandbox } from '../sandbox.ts'
import { parseModuleMessage } from './parse-module-message.ts'
import { createLineReader, type FromModule, type ToModule } from './protocol.ts'

/**
 * Loading may compile a large bundle on a small, busy machine. Afterwards the shorter limit
 * applies.
 */
const LOAD_TIMEOUT_MS = 60_000
const TICK_MS = 1_000
const SILENCE_TIMEOUT_MS = 5_000
/** Enough for an event of one megabyte in base64. */
const MAX_LINE_BYTES = 1_500_000
/** Each line and each KB costs one unit, since reading is expensive in both. */
const READ_UNITS_PER_SECOND = 5_000
/** Room for 16 of the largest events. More means that the module is not reading. */
const MAX_UNREAD_BYTES = 32 * 1024 * 1024
const STDERR_BYTES = 4_096
/** The heap has its own limit. This one also covers memory outside of it, such as buffers. */
const MAX_MEMORY_MB = 256
const PAGE_BYTES = 4_096

type ModuleProcessOptions = {
  sandbox: Sandbox
  /** The module host and its argument. */
  command: readonly string[]
  onMessage: (message: FromModule) => void
  /** Receives the module's output. */
  logLine: LineLogger
  signal: AbortSignal
}

export type ModuleProcess = {
  pid: number | undefined
  send(message: ToModule): void
  /** Resolves with the reason once the process and everything that it forked are gone. */
  ended: Promise<HandlerError>
}

/** Starts one process of a module, with a watchdog that kills it if it hangs or grows too large. */
export const startModuleProcess = (options: ModuleProcessOptions): ModuleProcess => {
  const { sandbox, command, onMessage, logLine, signal } = options
  const env = { MALLOC_TRIM_THRESHOLD_: '131072' }
  const child = sandbox.start(command, { env, resident: true })
  const pipe = child.stdio[3] as Duplex
  /** `closed`: the process has closed its pipe, and its exit says why. */
  let killReason: HandlerError | 'closed' | undefined
  let lastMessageAt = performance.now()
  let loaded = false

  const kill = (reason: HandlerError | 'closed'): void => {
    if (killReason) return
    killReason = reason
    void sandbox.kill()
  }
  const onLine = (line: string): void => {
    if (killReason) return
    lastMessageAt = performance.now()
    try {
      const message = parseModuleMessage(line)
      if (message.type === 'ready') loaded = true
      if (message.type === 'broken') kill(new HandlerError('failed', message.message))
      else onMessage(message)
    } catch (error) {
      kill(error as HandlerError)
    }
  }
  const readLines = createLineReader(MAX_LINE_BYTES, onLine)
  readThrottled(pipe, {
    perSecond: READ_UNITS_PER_SECOND,
    weigh: (chunk) => countLines(chunk) + chunk.length / 1024,
    onData: (chunk) => {
      if (!readLines(chunk))
        kill(
          new HandlerError('wire', `the module sent more than ${MAX_LINE_BYTES} bytes in a line`),
        )
    },
  })
  pipe.once('close', () => kill('closed'))
  child.stdin?.destroy()
  const { stdout, stderr } = child
  if (stdout && stderr) logOutput({ stdout, stderr }, logLine)
  const capturedStderr = capture(stderr!, {
    headBytes: STDERR_BYTES,
    tailBytes: STDERR_BYTES,
    floodBytes: Number.POSITIVE_INFINITY,
    onFlood: () => {},
  })

  const send = (message: ToModule): void => {
    if (killReason || !pipe.writable) return
    pipe.write(`${JSON.stringify(message)}\n`)
    if (pipe.writableLength > MAX_UNREAD_BYTES)
      kill(new HandlerError('stuck', 'it does not read its pipe'))
  }
  const watchdogTimer = startWatchdog({
    silentMs: () => performance.now() - lastMessageAt,
    limitMs: () => (loaded ? SILENCE_TIMEOUT_MS : LOAD_TIMEOUT_MS),
    resetSilence: () => {
      lastMessageAt = performance.now()
    },
    tick: () => {
      const megabytes = residentMegabytes(child.pid)
      if (megabytes > MAX_MEMORY_MB) {
        kill(new HandlerError('stuck', `uses ${megabytes} MB, over ${MAX_MEMORY_MB}: killed`))
      }
    },
    ping: () => loaded && send({ type: 'ping' }),
    onSilence: (ms) => {
      const symptom = loaded ? 'does not answer' : 'is not loaded'
      kill(new HandlerError('stuck', `${symptom} after ${Math.round(ms / 1000)} s: killed`))
    },
  })
  const onAbort = (): void =>
    kill(new HandlerError('stopped', 'stopped: the node or its agent is shutting down'))
  signal.addEventListener('abort', onAbort, { once: true })
  if (signal.aborted) onAbort()

  const ended = waitForExit(child).then(async (status) => {
    watchdogTimer.stop()
    signal.removeEventListener('abort', onAbort)
    // Kill whatever it forked.
    await sandbox.kill()
    pipe.destroy()
    if (killReason instanceof HandlerError) return killReason
    const summary = summarizeOutput(capturedStderr())
    return new HandlerError('failed', summary ? `${status}: ${summary}` : status)
  })
  return { pid: child.pid, send, ended }
}

/** The resident memory of a process in MB; 0 if it has exited, or without /proc. */
const residentMegabytes = (pid: number | undefined): number => {
  try {
    const [, pages] = readFileSync(`/proc/${pid}/statm`, 'latin1').split(' ')
    return Math.round((Number(pages) * PAGE_BYTES) / 1024 / 1024)
  } catch {
    return 0
  }
}

const waitForExit = (child: ChildProcess): Promise<string> =>
  new Promise((resolve) => {
    child.once('error', (error) => resolve(`cannot be started: ${error.message}`))
    child.once('exit', (code, signal) => {
      // Its last output is still in the pipes.
      setTimeout(() => resolve(signal ? `killed by ${signal}` : `exit ${code}`), 50)
    })
  })

const countLines = (chunk: Buffer): number => {
  let lines = 0
  for (let i = chunk.indexOf(0x0a); i >= 0; i = chunk.indexOf(0x0a, i + 1)) lines++
  return lines
}

/**
 * Calls `onSilence` when the module has been silent for too long. A tick that is itself late resets
 * the timer, since the machine was busy or suspended.
 */
const startWatchdog = (options: {
  silentMs: () => number
  limitMs: () => number
  resetSilence: () => void
  tick: () => void
  ping: () => void
  onSilence: (ms: number) => void
}) => {
  const { silentMs, limitMs, resetSilence, tick, ping, onSilence } = options
  let tickedAt = performance.now()
  const timer = setInterval(() => {
    const delayMs = performance.now() - tickedAt - TICK_MS
    tickedAt = performance.now()
    if (delayMs > TICK_MS) resetSilence()
    tick()
    if (silentMs() > limitMs()) onSilence(silentMs())
    else if (silentMs() > TICK_MS) ping()
  }, TICK_MS)
  return { stop: (): void => clearInterval(timer) }
}
