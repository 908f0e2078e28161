// Runs the HTTP API on all its listeners. They share the routes, the change tracker and the
// concurrency limits; each has its own right, guard and connection limits.

import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'
import { createRouterLoader } from '../routes/load-router.ts'
import { createConcurrencyLimiter } from './concurrency-limits.ts'
import { createDispatcher } from './dispatch.ts'
import type { GuardOptions } from './guard.ts'
import {
  type ListenAddress,
  type ListenerLimits,
  type ListenerTls,
  listen,
} from './listener/listen.ts'
import { createMetrics } from './metrics.ts'
import type { NodeApi } from './node-api.ts'
import type { GrantedRight } from './rights.ts'
import { createTunnel } from './tunnel.ts'
import { createChangeTracker } from './watch/change-tracker.ts'

export type ListenerConfig = {
  /** For messages, such as `control socket`. */
  name: string
  /** What is unavailable while the port is taken. Default: `API`. */
  feature?: string
  address: ListenAddress
  /** For a TLS listener. It starts once this resolves, and never if it resolves to undefined. */
  secure?: Promise<ListenerTls | undefined>
  /** It starts once this resolves. */
  when?: Promise<void>
  /** It speaks Consul's API instead of ours. */
  isConsul?: boolean
  /** The environment variable that sets the port. */
  setting?: string
  right: GrantedRight
  /** Accepted Host names besides IP addresses and localhost. If absent, any Host is accepted. */
  hosts?: readonly string[]
  /** The bearer token that clients must send, if any. */
  token?: string
  findCaller?: NonNullable<GuardOptions['findCaller']>
  limits?: Partial<ListenerLimits>
}

type ServeHttpOptions = {
  api: NodeApi
  listeners: readonly ListenerConfig[]
  /** Called when a listener's problem changes; undefined means that it is listening. */
  onProblem(name: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const DEFAULT_LIMITS: ListenerLimits = {
  connections: 256,
  perSource: 256,
  headersMs: 5_000,
  requestMs: 15_000,
  stalledMs: 10_000,
}
const RETRY = { firstMs: 500, maxMs: 10_000 }

/**
 * A listener that cannot bind is reported and retried, and does not affect the others. Returns on
 * abort. Throws if the change feed of the catalog, the node or the event history ends.
 */
export const serveHttp = async (options: ServeHttpOptions): Promise<void> => {
  const { api, log, onProblem } = options
  const failed = new AbortController()
  const signal = AbortSignal.any([options.signal, failed.signal])
  const tracker = createChangeTracker(api)
  const metrics = createMetrics(api)
  const limiter = createConcurrencyLimiter()
  const shared = { api, tracker, limiter, metrics, loadRouter: createRouterLoader(metrics), log }

  const keepListening = async ({ secure: pendingTls, ...listener }: ListenerConfig) => {
    const { name, address, right } = listener
    const aborted = untilAborted(signal).then(() => undefined)
    if (listener.when) await Promise.race([listener.when, aborted])
    const secure = await Promise.race([pendingTls, aborted])
    if (pendingTls && !secure) return
    const limits = { ...DEFAULT_LIMITS, ...listener.limits }
    const dispatch = (listener.isConsul ? loadConsulDispatcher : createDispatcher)(shared, {
      ...listener,
      ...limits,
    })
    // Null until the first report, so that a successful start is reported too.
    let lastProblem: string | undefined | null = null
    const report = (problem: string | undefined): void => {
      if (problem !== lastProblem) onProblem(name, problem)
      lastProblem = problem
    }
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await listen({
          address,
          secure,
          limits,
          signal,
          onRequest: (request, response) => void dispatch(request, response),
          onConnect: createTunnel(api, right),
          onListening: () => {
            failures = 0
            report(undefined)
            log.info({ ...address, right }, `http: ${name}`)
          },
        })
      } catch (error) {
        if (signal.aborted) return
        report(describeListenError(listener, error))
      }
      await pause(backoffMs(failures, RETRY), signal)
    }
  }

  const serving = Promise.all(options.listeners.map(keepListening))
  try {
    await tracker.run(signal)
  } finally {
    failed.abort()
    await serving
  }
}

/** Consul's API is loaded at its first request. */
const loadConsulDispatcher: typeof createDispatcher = (context, listener) => {
  let loading: Promise<ReturnType<typeof createDispatcher>> | undefined
  return async (request, response) => {
    loading ??= import('../consul/dispatch.ts').then(({ createConsulDispatcher }) =>
      createConsulDispatcher(context, listener),
    )
    return (await loading)(request, response)
  }
}

const describeListenError = (
  { name, address, setting, feature = 'API' }: Omit<ListenerConfig, 'secure'>,
  error: unknown,
): string => {
  const { code } = error as NodeJS.ErrnoException
  if (!('port' in address) || code !== 'EADDRINUSE') return `http: ${name}: ${describeError(error)}`
  const owner = "by a child or, on the host's network, by another program or node"
  return `http: port ${address.port} is taken (${owner}): the ${feature} is unavailable; free the port or give another ${setting}`
}
