import type { Logger } from '../../lib/log.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import type { HandlerResult, NodeEvent } from '../bus/types.ts'
import { createExecutableRunner } from './executable-runner.ts'
import { createHandler, type Handler } from './handler.ts'
import type { ModuleClient } from './module/module-calls.ts'
import { createModuleRunner } from './module/module-runner.ts'
import type { SandboxLookup } from './sandbox.ts'
import type { SelfMember } from './serf-input.ts'
import type { HandlerReport, HandlerRunner, HandlerSpec } from './types.ts'

export type { ModuleClient } from './module/module-calls.ts'
export type { HandlerReport, HandlerSpec } from './types.ts'

export type DispatcherOptions = {
  specs: readonly HandlerSpec[]
  /** This node as Serf knows it now. */
  self: () => SelfMember
  /** What modules may do and read. */
  client: ModuleClient
  /** Where each handler's code runs. */
  sandboxes: SandboxLookup
  /** The command that loads the module whose path follows. */
  host: readonly string[]
  /** Bytes of an answer that Serf carries. */
  maxAnswerBytes: number
  onHandled: (eventId: string, handled: HandlerResult) => void
  log: Logger
  signal: AbortSignal
}

/** The most that a query waits for a module that still loads, and may have no answer at all. */
const LOADING_MS = 1_000
const IDLE_CHECK_MS = 20

/** The user's code: hears events, answers queries; each handler apart from all others. */
export const createHandlerDispatcher = (options: DispatcherOptions) => {
  const { specs, self, client, sandboxes, host, maxAnswerBytes, onHandled, log, signal } = options
  const runs: (() => Promise<void>)[] = []

  const build = (spec: HandlerSpec): Handler => {
    const cellsOfIt = sandboxes(spec)
    let runner: HandlerRunner
    if (spec.kind === 'module') {
      const [sandbox] = cellsOfIt
      if (!sandbox) throw new RangeError(`${spec.name} has no cell`)
      const module = createModuleRunner({
        spec,
        sandbox,
        client,
        self,
        host,
        maxAnswerBytes,
        onReady: () => handler.pump(),
        onBroken: (...how) => handler.broke(...how),
        log,
        signal,
      })
      runner = module
      runs.push(module.keepAlive)
    } else {
      runner = createExecutableRunner({ spec, sandboxes: cellsOfIt, self, maxAnswerBytes, log })
    }
    const handler = createHandler({ spec, runner, onHandled, log, signal })
    return handler
  }
  const handlers = specs.map(build)

  /** A module that loads just now is waited for, but not long, and nobody else waits with it. */
  const hearsSoon = async (handler: Handler, event: NodeEvent): Promise<boolean> => {
    const end = performance.now() + LOADING_MS
    while (handler.hears(event) === undefined && performance.now() < end && !signal.aborted)
      await pause(IDLE_CHECK_MS, signal)
    return handler.hears(event) === true
  }

  return {
    /** Hands the event to all that hear it; never blocks, never throws. */
    dispatch: (event: NodeEvent): void => {
      for (const handler of handlers) if (handler.hears(event) !== false) handler.push(event)
    },
    /**
     * The first answer that is not empty; empty bytes when those that hear the query have none or
     * failed; undefined when nobody hears it. Settles when `until` aborts, too.
     */
    answer: async (query: NodeEvent, until: AbortSignal): Promise<Uint8Array | undefined> => {
      let isHeard = false
      const asked = handlers.map(async (handler) => {
        // No turn of the event loop for those that are known: the order of events is kept.
        if (!(handler.hears(query) ?? (await hearsSoon(handler, query)))) return undefined
        isHeard = true
        return handler.ask(query)
      })
      const answer = await firstAnswer(asked, until)
      return isHeard ? answer : undefined
    },
    report: (): HandlerReport[] => handlers.map((handler) => handler.report()),
    /** Waits until those that hear the event `stop` are done with all they got, at most so long. */
    settle: async (ms: number): Promise<void> => {
      const end = performance.now() + ms
      const concerned = handlers.filter((one) => one.hears({ type: 'stop' }))
      const isBusy = (): boolean => !concerned.every((one) => one.isIdle())
      while (isBusy() && performance.now() < end && !signal.aborted) {
        await pause(IDLE_CHECK_MS, signal)
      }
    },
    /** Runs the modules until the signal aborts; then nothing of any handler is left. */
    run: async (): Promise<void> => {
      const all = runs.map((run) => run())
      await Promise.all([...all, untilAborted(signal)])
      await Promise.all(specs.flatMap((spec) => sandboxes(spec).map((sandbox) => sandbox.kill())))
    },
  }
}

export type HandlerDispatcher = ReturnType<typeof createHandlerDispatcher>

const NONE = new Uint8Array()

const firstAnswer = (
  asked: readonly Promise<Uint8Array | undefined>[],
  until: AbortSignal,
): Promise<Uint8Array> =>
  new Promise((resolve) => {
    const giveUp = (): void => resolve(NONE)
    if (until.aborted) return giveUp()
    until.addEventListener('abort', giveUp, { once: true })
    const each = asked.map(async (one) => {
      const answer = await one
      if (answer && answer.length > 0) resolve(answer)
    })
    void Promise.all(each).then(() => {
      until.removeEventListener('abort', giveUp)
      giveUp()
    })
  })
