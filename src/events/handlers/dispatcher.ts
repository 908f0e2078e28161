/*
 * Runs the user's handlers. Each has its own queue and circuit breaker (`handler.ts`), and its own
 * sandbox, so a slow or broken one affects no other. An executable is started for each event; a
 * module stays loaded in a process of its own (`module/` on this side, `module-host/` in it).
 */

import type { Logger } from '../../lib/log.ts'
import { pollUntil, untilAborted } from '../../lib/time.ts'
import type { HandlerResult, NodeEvent } from '../bus/types.ts'
import { createExecutableRunner } from './executable-runner.ts'
import { createHandler, type Handler } from './handler.ts'
import type { ModuleClient } from './module/module-calls.ts'
import { createModuleRunner } from './module/module-runner.ts'
import type { SandboxLookup } from './sandbox.ts'
import type { SelfMember } from './serf-input.ts'
import type { HandlerReport, HandlerRunner, HandlerSpec } from './types.ts'

export type { ModuleClient } from './module/module-calls.ts'
export type { HandlerReport } from './types.ts'

export type DispatcherOptions = {
  specs: readonly HandlerSpec[]
  /** This node's current member data. */
  self: () => SelfMember
  /** The API that modules can call. */
  client: ModuleClient
  sandboxes: SandboxLookup
  /** The module host's command, to which a module's path is appended. */
  host: readonly string[]
  /** The largest answer that Serf carries. */
  maxAnswerBytes: number
  onHandled: (eventId: string, handled: HandlerResult) => void
  log: Logger
  signal: AbortSignal
}

/** How long a query waits for a loading module, which may turn out not to handle it. */
const LOAD_WAIT_MS = 1_000
const IDLE_CHECK_MS = 20

export const createHandlerDispatcher = (options: DispatcherOptions) => {
  const { specs, self, client, sandboxes, host, maxAnswerBytes, onHandled, log, signal } = options
  const moduleLoops: (() => Promise<void>)[] = []

  const createHandlerFor = (spec: HandlerSpec): Handler => {
    const handlerSandboxes = sandboxes(spec)
    let runner: HandlerRunner
    if (spec.kind === 'module') {
      const [sandbox] = handlerSandboxes
      if (!sandbox) throw new RangeError(`${spec.name} has no sandbox`)
      const module = createModuleRunner({
        spec,
        sandbox,
        client,
        self,
        host,
        maxAnswerBytes,
        onReady: () => handler.startJobs(),
        onCrash: (...args) => handler.reportCrash(...args),
        log,
        signal,
      })
      runner = module
      moduleLoops.push(module.keepAlive)
    } else {
      runner = createExecutableRunner({
        spec,
        sandboxes: handlerSandboxes,
        self,
        maxAnswerBytes,
        log,
      })
    }
    const handler = createHandler({ spec, runner, onHandled, log, signal })
    return handler
  }
  const handlers = specs.map(createHandlerFor)

  /** Waits briefly for a module that is still loading, without delaying other handlers. */
  const acceptsOnceLoaded = async (handler: Handler, event: NodeEvent): Promise<boolean> => {
    const isLoaded = (): boolean => handler.accepts(event) !== undefined
    await pollUntil(isLoaded, { timeoutMs: LOAD_WAIT_MS, intervalMs: IDLE_CHECK_MS, signal })
    return handler.accepts(event) === true
  }

  return {
    /** Queues the event for every handler that accepts it. Never blocks or throws. */
    dispatch: (event: NodeEvent): void => {
      for (const handler of handlers) if (handler.accepts(event) !== false) handler.push(event)
    },
    /**
     * Resolves to the first non-empty answer. If the accepting handlers have none or fail, or `until`
     * aborts, it resolves to empty bytes; if no handler accepts the query, to undefined.
     */
    answer: async (query: NodeEvent, until: AbortSignal): Promise<Uint8Array | undefined> => {
      let isAccepted = false
      const answers = handlers.map(async (handler) => {
        // Do not await for a loaded handler, so that the query keeps its order among the events.
        if (!(handler.accepts(query) ?? (await acceptsOnceLoaded(handler, query)))) return undefined
        isAccepted = true
        return handler.ask(query)
      })
      const answer = await firstAnswer(answers, until)
      return isAccepted ? answer : undefined
    },
    report: (): HandlerReport[] => handlers.map((handler) => handler.report()),
    /** Waits at most `ms` until the handlers of `stop` have finished all their events. */
    settle: async (ms: number): Promise<void> => {
      const stopHandlers = handlers.filter((handler) => handler.accepts({ type: 'stop' }))
      const isIdle = (): boolean => stopHandlers.every((handler) => handler.isIdle())
      await pollUntil(isIdle, { timeoutMs: ms, intervalMs: IDLE_CHECK_MS, signal })
    },
    /** Keeps the modules running until the signal aborts, then kills every handler process. */
    run: async (): Promise<void> => {
      const loops = moduleLoops.map((run) => run())
      await Promise.all([...loops, untilAborted(signal)])
      await Promise.all(specs.flatMap((spec) => sandboxes(spec).map((sandbox) => sandbox.kill())))
    },
  }
}

const EMPTY_ANSWER = new Uint8Array()

const firstAnswer = (
  answers: readonly Promise<Uint8Array | undefined>[],
  until: AbortSignal,
): Promise<Uint8Array> =>
  new Promise((resolve) => {
    const giveUp = (): void => resolve(EMPTY_ANSWER)
    if (until.aborted) return giveUp()
    until.addEventListener('abort', giveUp, { once: true })
    const settled = answers.map(async (pending) => {
      const answer = await pending
      if (answer && answer.length > 0) resolve(answer)
    })
    void Promise.all(settled).then(() => {
      until.removeEventListener('abort', giveUp)
      giveUp()
    })
  })
