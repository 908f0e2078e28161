import { type Deferred, deferred } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { backoffMs, pause } from '../../../lib/time.ts'
import { parseEventKey } from '../../../spec/event-names.ts'
import type { NodeEvent } from '../../bus/types.ts'
import { truncateUtf8 } from '../capture.ts'
import { HandlerError } from '../errors.ts'
import { findMatchingKey } from '../event-keys.ts'
import { createLineLogger } from '../logging.ts'
import type { Sandbox } from '../sandbox.ts'
import type { SelfMember } from '../serf-input.ts'
import type { HandlerRunner, HandlerRunResult, HandlerSpec } from '../types.ts'
import { createModuleCalls, type ModuleClient } from './module-calls.ts'
import { type ModuleProcess, startModuleProcess } from './module-process.ts'
import type { FromModule, WireEvent } from './protocol.ts'

type ModuleRunnerOptions = {
  spec: HandlerSpec
  sandbox: Sandbox
  client: ModuleClient
  self: () => SelfMember
  /** The module host's command, to which the module's path is appended. */
  host: readonly string[]
  maxAnswerBytes: number
  /** Called each time that the module has loaded. */
  onReady: () => void
  /** Called when the process exits. `isCounted`: a run has already failed because of it. */
  onCrash: (message: string, isCounted: boolean) => void
  log: Logger
  signal: AbortSignal
}

/** A process that has run this long resets the restart backoff. */
const HEALTHY_MS = 60_000

/** Keeps a module loaded in a process of its own, and restarts that whenever it exits. */
export const createModuleRunner = (options: ModuleRunnerOptions) => {
  const { spec, sandbox, client, self, host, maxAnswerBytes, onReady, onCrash, log, signal } =
    options
  const runs = new Map<number, Deferred<HandlerRunResult>>()
  let current: ModuleProcess | undefined
  let isReady = false
  let keys: readonly string[] | undefined
  const logLine = createLineLogger(spec.name, log)
  let seq = 0
  let starts = 0
  let failures = 0

  const onDone = ({ seq, answer, error }: FromModule & { type: 'done' }): void => {
    const run = runs.get(seq)
    runs.delete(seq)
    if (error !== undefined) run?.reject(new HandlerError('failed', error))
    else run?.resolve(toRunResult(answer, maxAnswerBytes))
  }

  const onKeys = (exported: readonly string[]): void => {
    const known = exported.flatMap((key) => parseEventKey(key) ?? [])
    const unknown = exported.filter((key) => parseEventKey(key) === undefined)
    if (unknown.length > 0) {
      log.warn(
        { handler: spec.name, unknown: unknown.slice(0, 5) },
        'a handler names events that do not exist',
      )
    }
    keys = known
    isReady = true
    onReady()
  }

  const runProcess = async (): Promise<{ exitError: HandlerError; isCounted: boolean }> => {
    starts++
    const started = startModuleProcess({
      sandbox,
      command: [...host, spec.file],
      onMessage: (message) => {
        if (message.type === 'ready') onKeys(message.keys)
        else if (message.type === 'done') onDone(message)
        else if (message.type === 'call') void calls.call(message.id, message.method, message.args)
        else if (message.type === 'cancel') calls.cancel(message.id)
      },
      logLine,
      signal,
    })
    const calls = createModuleCalls({ client, origin: `handler ${spec.name}`, send: started.send })
    current = started
    const { id, name, role } = self()
    started.send({ type: 'hello', self: { id, name, role } })
    const exitError = await started.ended
    current = undefined
    isReady = false
    calls.end()
    const isCounted = runs.size > 0
    for (const run of runs.values()) run.reject(exitError)
    runs.clear()
    return { exitError, isCounted }
  }

  const runner: HandlerRunner = {
    accepts: (event) => {
      if (keys) return findMatchingKey(keys, event) !== undefined
      // A module that fails to load must not delay queries.
      return failures > 0 && event.type === 'query' ? false : undefined
    },
    isReady: () => isReady,
    status: () => ({
      events: keys ?? spec.events,
      restarts: Math.max(0, starts - 1),
      ...(current?.pid !== undefined && { pid: current.pid }),
      ...(!isReady && { down: current ? 'starting' : 'down' }),
    }),
    run: async ({ event }, { signal: runSignal }) => {
      if (!current) throw new HandlerError('failed', 'its process is not running')
      // Encode before registering the run: a large payload may have been evicted.
      const encoded = toWireEvent(event)
      const runSeq = ++seq
      const run = deferred<HandlerRunResult>()
      runs.set(runSeq, run)
      const onAbort = (): void => {
        runs.delete(runSeq)
        current?.send({ type: 'abort', seq: runSeq })
        const { reason } = runSignal
        run.reject(reason instanceof HandlerError ? reason : new HandlerError('stopped', 'ended'))
      }
      runSignal.addEventListener('abort', onAbort, { once: true })
      current.send({ type: 'event', seq: runSeq, event: encoded })
      try {
        return await run.promise
      } finally {
        runSignal.removeEventListener('abort', onAbort)
      }
    },
  }

  return {
    ...runner,
    /** Restarts the process until the signal aborts. */
    keepAlive: async (): Promise<void> => {
      while (!signal.aborted) {
        const startedAt = performance.now()
        const { exitError, isCounted } = await runProcess().catch((error: unknown) => ({
          exitError: toStartError(error),
          isCounted: false,
        }))
        if (signal.aborted) return
        if (performance.now() - startedAt > HEALTHY_MS) failures = 0
        const waitMs = backoffMs(failures++, { firstMs: 500, maxMs: 60_000 })
        onCrash(exitError.message, isCounted)
        await pause(waitMs, signal)
      }
    },
  }
}

/** Spawning can fail, for example without memory. */
const toStartError = (cause: unknown): HandlerError =>
  new HandlerError('failed', `cannot be started: ${describeError(cause)}`, { cause })

const toRunResult = (answer: string | undefined, limit: number): HandlerRunResult => {
  if (answer === undefined) return {}
  const bytes = Buffer.from(answer, 'base64')
  const truncatedFrom = bytes.length > limit ? bytes.length : 0
  return { answer: truncateUtf8(bytes, limit), ...(truncatedFrom && { truncatedFrom }) }
}

const toWireEvent = (event: NodeEvent): WireEvent => {
  const { id, time, type } = event
  if ('members' in event) return { id, time, type, members: event.members }
  if ('subjects' in event) return { id, time, type, subjects: event.subjects }
  if (!('payload' in event)) return { id, time, type }
  const { name, ltime, payload } = event
  return { id, time, type, name, ltime, payload: Buffer.from(payload).toString('base64') }
}
