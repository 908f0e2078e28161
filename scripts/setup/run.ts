import { spawn } from 'node:child_process'
import { SetupError } from './errors.ts'

export type ProcessOptions = {
  cwd?: string
  env?: Record<string, string | undefined>
  input?: string
  /** Defaults to 60 s. */
  timeoutMs?: number
  signal?: AbortSignal
  /** Runs in its own session, so that Ctrl-C at the terminal does not reach it. */
  detached?: boolean
  /** Called with each line of stdout and stderr as it arrives. */
  onLine?: (line: string) => void
}

export type ProcessResult = { code: number; stdout: string; stderr: string; timedOut: boolean }

const KILL_AFTER_MS = 5_000

const lineReader = (onLine: (line: string) => void): ((text: string) => void) => {
  let rest = ''
  return (text) => {
    const lines = (rest + text).split(/[\r\n]+/)
    rest = lines.pop() ?? ''
    for (const line of lines) if (line.trim() !== '') onLine(line)
  }
}

/** Runs a program without a shell and returns its result. Throws only if it cannot be started. */
export const tryRun = (
  command: string,
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<ProcessResult> => {
  const { cwd, env, input, timeoutMs = 60_000, signal, detached = false, onLine } = options
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      ...(cwd === undefined ? {} : { cwd }),
      env: { ...process.env, ...env },
      detached,
      stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    })
    const out = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const) {
      const read = onLine && lineReader(onLine)
      child[name]?.setEncoding('utf8').on('data', (text: string) => {
        out[name] += text
        read?.(text)
      })
    }
    let timedOut = false
    let killTimer: NodeJS.Timeout | undefined
    // SIGTERM first, so that apt and mmdebstrap can clean up.
    const kill = () => {
      child.kill('SIGTERM')
      killTimer ??= setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS)
    }
    const timer = setTimeout(() => {
      timedOut = true
      kill()
    }, timeoutMs)
    if (signal?.aborted) kill()
    signal?.addEventListener('abort', kill, { once: true })
    const end = () => {
      clearTimeout(timer)
      clearTimeout(killTimer)
      signal?.removeEventListener('abort', kill)
    }
    child.on('error', (cause) => {
      end()
      const text = `${command}: cannot be started; is it installed and on the PATH?`
      reject(new SetupError('command_missing', text, { cause }))
    })
    child.on('close', (code) => {
      end()
      resolve({ code: code ?? 1, ...out, timedOut })
    })
    child.stdin?.on('error', () => {
      // The program exited without reading all its input. Its exit code decides.
    })
    child.stdin?.end(input)
  })
}

const tail = (text: string, lines: number): string =>
  text.trimEnd().split('\n').slice(-lines).join('\n')

/** Runs a program and returns its stdout. A non-zero exit code is an error with its last lines. */
export const run = async (
  command: string,
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<string> => {
  const { code, stdout, stderr, timedOut } = await tryRun(command, args, options)
  options.signal?.throwIfAborted()
  const line = [command, ...args].join(' ')
  if (timedOut) {
    const text = `${line}: not done after ${(options.timeoutMs ?? 60_000) / 1000} s`
    throw new SetupError('command_timed_out', `${text}\n${tail(stdout + stderr, 10)}`)
  }
  if (code !== 0) {
    throw new SetupError('command_failed', `${line}: exit ${code}\n${tail(stdout + stderr, 20)}`)
  }
  return stdout
}
