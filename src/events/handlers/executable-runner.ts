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

export type ExecutableRunnerOptions = {
  spec: HandlerSpec
  /** One for each run at once. */
  sandboxes: readonly Sandbox[]
  self: () => SelfMember
  maxAnswerBytes: number
  log: Logger
}

const FLOOD_BYTES = 16 * 1024 * 1024
const ERROR_HEAD = 1_024
const ERROR_TAIL = 2_048
/** What is waited for the end of what was killed. */
const END_MS = 3_000

/** A program that is started for each event, called as Serf calls its event handlers. */
export const createExecutableRunner = (options: ExecutableRunnerOptions): HandlerRunner => {
  const { spec, sandboxes, self, maxAnswerBytes, log } = options
  const say = createLineLogger(spec.name, log)
  return {
    hears: (event) => findMatchingKey(spec.events, event) !== undefined,
    isReady: () => true,
    about: () => ({ events: spec.events }),
    run: async ({ event }, { slot, signal }) => {
      const sandbox = sandboxes[slot]
      if (!sandbox) throw new RangeError(`${spec.name} has no cell ${slot}`)
      const result = await runOnce({
        file: spec.file,
        sandbox,
        event,
        self: self(),
        maxAnswerBytes,
        signal,
      })
      say('stderr', result.errors)
      if (event.type !== 'query') say('stdout', result.said)
      return result
    },
  }
}

type RunOptions = {
  file: string
  sandbox: Sandbox
  event: HandlerJob['event']
  self: SelfMember
  maxAnswerBytes: number
  signal: AbortSignal
}

const runOnce = async (
  run: RunOptions,
): Promise<HandlerRunResult & { said: string; errors: string }> => {
  const { file, sandbox, event, self, maxAnswerBytes, signal } = run
  signal.throwIfAborted()
  // Before anything runs: the payload may be lost.
  const input = serfInput(event)
  const child = sandbox.start([file], { env: serfEnvironment(event, self) })
  // One that comes late would meet the next run of this cell.
  const kills: Promise<void>[] = []
  const kill = (): Promise<void> => {
    const killing = sandbox.kill()
    kills.push(killing)
    return killing
  }
  let broken: unknown
  const end = (why: unknown): void => {
    broken ??= why
    void kill()
  }
  const flood = (): void =>
    end(new HandlerError('output', `printed more than ${FLOOD_BYTES} bytes`))
  const headBytes = Math.max(maxAnswerBytes + 4, ERROR_HEAD)
  const said = capture(child.stdout!, { headBytes, floodBytes: FLOOD_BYTES, onFlood: flood })
  const errors = capture(child.stderr!, {
    headBytes: ERROR_HEAD,
    tailBytes: ERROR_TAIL,
    floodBytes: FLOOD_BYTES,
    onFlood: flood,
  })
  const onAbort = (): void => end(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  // A program need not read what it is told.
  child.stdin?.on('error', () => {})
  child.stdin?.end(input)
  try {
    const { code, killedBy } = await untilGone(child, kill, signal)
    if (broken) throw stopped(broken)
    if (killedBy || code !== 0) {
      const words = summarizeOutput(errors())
      const how = killedBy ? `killed by ${killedBy}` : `exit ${code}`
      throw new HandlerError('failed', words ? `${how}: ${words}` : how)
    }
  } finally {
    signal.removeEventListener('abort', onAbort)
    await Promise.all(kills)
  }
  const { head, tail, bytes } = said()
  const answer = event.type === 'query' ? truncateUtf8(head, maxAnswerBytes) : undefined
  const cut = answer && bytes > maxAnswerBytes ? bytes : 0
  return {
    ...(answer && { answer }),
    ...(cut && { cut }),
    said: summarizeOutput({ head, tail, bytes }),
    errors: summarizeOutput(errors()),
  }
}

const stopped = (why: unknown): HandlerError =>
  why instanceof HandlerError
    ? why
    : new HandlerError('stopped', 'stopped: the node or its agent is shutting down')

type Gone = { code: number | null; killedBy: NodeJS.Signals | null }

/** Until the process and all that held its pipes are gone; an end that was ordered is not waited for long. */
const untilGone = (
  child: ChildProcess,
  kill: () => Promise<void>,
  signal: AbortSignal,
): Promise<Gone> =>
  new Promise((resolve, reject) => {
    const gone = new AbortController()
    const settle = (end: Gone): void => {
      gone.abort()
      for (const stream of [child.stdin, child.stdout, child.stderr]) stream?.destroy()
      resolve(end)
    }
    const soon = async (end: Gone): Promise<void> => {
      await pause(END_MS, gone.signal)
      settle(end)
    }
    child.once('error', (cause) => {
      gone.abort()
      reject(new HandlerError('failed', 'start it', { cause }))
    })
    child.once('close', (code, killedBy) => settle({ code, killedBy }))
    child.once('exit', async (code, killedBy) => {
      // Its shell did not come to its last deed, which is to end whatever is left.
      if (killedBy) await kill()
      await soon({ code, killedBy })
    })
    const onAbort = (): void => void soon({ code: null, killedBy: 'SIGKILL' })
    signal.addEventListener('abort', onAbort, { once: true, signal: gone.signal })
  })
