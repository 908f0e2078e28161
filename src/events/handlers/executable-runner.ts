import type { ChildProcess } from 'node:child_process'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { capture, summarizeOutput, truncateUtf8 } from './capture.ts'
import { HandlerError } from './errors.ts'
import { findMatchingKey } from './event-keys.ts'
import { createLineLogger } from './logging.ts'
import type { Sandbox } from './sandbox.ts'
import { type SelfMember, serfEnvironment, serfInput } from './serf-input.ts'
import type { HandlerJob, HandlerRunner, HandlerRunResult, HandlerSpec } from './types.ts'

type ExecutableRunnerOptions = {
  spec: HandlerSpec
  /** One for each concurrent run. */
  sandboxes: readonly Sandbox[]
  self: () => SelfMember
  maxAnswerBytes: number
  log: Logger
}

const MAX_OUTPUT_BYTES = 16 * 1024 * 1024
const STDERR_HEAD_BYTES = 1_024
const STDERR_TAIL_BYTES = 2_048
/** How long to wait for the pipes of a killed or exited process to close. */
const CLOSE_TIMEOUT_MS = 3_000

/** Starts a program for each event, with Serf's calling convention for event handlers. */
export const createExecutableRunner = (options: ExecutableRunnerOptions): HandlerRunner => {
  const { spec, sandboxes, self, maxAnswerBytes, log } = options
  const logLine = createLineLogger(spec.name, log)
  return {
    accepts: (event) => findMatchingKey(spec.events, event) !== undefined,
    isReady: () => true,
    status: () => ({ events: spec.events }),
    run: async ({ event }, { slot, signal }) => {
      const sandbox = sandboxes[slot]
      if (!sandbox) throw new RangeError(`${spec.name} has no sandbox ${slot}`)
      const result = await runOnce({
        file: spec.file,
        sandbox,
        event,
        self: self(),
        maxAnswerBytes,
        signal,
      })
      logLine('stderr', result.stderr)
      if (event.type !== 'query') logLine('stdout', result.stdout)
      return result
    },
  }
}

type ExecutableRun = {
  file: string
  sandbox: Sandbox
  event: HandlerJob['event']
  self: SelfMember
  maxAnswerBytes: number
  signal: AbortSignal
}

const runOnce = async (
  run: ExecutableRun,
): Promise<HandlerRunResult & { stdout: string; stderr: string }> => {
  const { file, sandbox, event, self, maxAnswerBytes, signal } = run
  signal.throwIfAborted()
  // Read the payload before starting anything: a large one may have been evicted.
  const input = serfInput(event)
  const child = sandbox.start([file], { env: serfEnvironment(event, self) })
  // All kills are awaited, since a late one would hit the next run in this sandbox.
  const kills: Promise<void>[] = []
  const kill = (): Promise<void> => {
    const killing = sandbox.kill()
    kills.push(killing)
    return killing
  }
  let abortReason: unknown
  const abort = (reason: unknown): void => {
    abortReason ??= reason
    void kill()
  }
  const onFlood = (): void =>
    abort(new HandlerError('output', `printed more than ${MAX_OUTPUT_BYTES} bytes`))
  const headBytes = Math.max(maxAnswerBytes + 4, STDERR_HEAD_BYTES)
  const capturedStdout = capture(child.stdout!, {
    headBytes,
    floodBytes: MAX_OUTPUT_BYTES,
    onFlood,
  })
  const capturedStderr = capture(child.stderr!, {
    headBytes: STDERR_HEAD_BYTES,
    tailBytes: STDERR_TAIL_BYTES,
    floodBytes: MAX_OUTPUT_BYTES,
    onFlood,
  })
  const onAbort = (): void => abort(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  // A program need not read its input.
  child.stdin?.on('error', () => {})
  child.stdin?.end(input)
  try {
    const { code, killedBy } = await waitForExit(child, kill, signal)
    if (abortReason) throw toStopError(abortReason)
    if (killedBy || code !== 0) {
      const summary = summarizeOutput(capturedStderr())
      const status = killedBy ? `killed by ${killedBy}` : `exit ${code}`
      throw new HandlerError('failed', summary ? `${status}: ${summary}` : status)
    }
  } finally {
    signal.removeEventListener('abort', onAbort)
    await Promise.all(kills)
  }
  const { head, tail, bytes } = capturedStdout()
  const answer = event.type === 'query' ? truncateUtf8(head, maxAnswerBytes) : undefined
  const truncatedFrom = answer && bytes > maxAnswerBytes ? bytes : 0
  return {
    ...(answer && { answer }),
    ...(truncatedFrom && { truncatedFrom }),
    stdout: summarizeOutput({ head, tail, bytes }),
    stderr: summarizeOutput(capturedStderr()),
  }
}

const toStopError = (reason: unknown): HandlerError =>
  reason instanceof HandlerError
    ? reason
    : new HandlerError('stopped', 'stopped: the node or its agent is shutting down')

type ProcessExit = { code: number | null; killedBy: NodeJS.Signals | null }

/** Waits until the process has exited and its pipes have closed, but only briefly after a kill. */
const waitForExit = (
  child: ChildProcess,
  kill: () => Promise<void>,
  signal: AbortSignal,
): Promise<ProcessExit> =>
  new Promise((resolve, reject) => {
    const settled = new AbortController()
    const settle = (exit: ProcessExit): void => {
      settled.abort()
      for (const stream of [child.stdin, child.stdout, child.stderr]) stream?.destroy()
      resolve(exit)
    }
    const settleSoon = async (exit: ProcessExit): Promise<void> => {
      await pause(CLOSE_TIMEOUT_MS, settled.signal)
      settle(exit)
    }
    child.once('error', (cause) => {
      settled.abort()
      reject(new HandlerError('failed', 'start the handler', { cause }))
    })
    child.once('close', (code, killedBy) => settle({ code, killedBy }))
    child.once('exit', async (code, killedBy) => {
      // A killed wrapper shell did not get to kill the remaining processes.
      if (killedBy) await kill()
      await settleSoon({ code, killedBy })
    })
    const onAbort = (): void => void settleSoon({ code: null, killedBy: 'SIGKILL' })
    signal.addEventListener('abort', onAbort, { once: true, signal: settled.signal })
  })
