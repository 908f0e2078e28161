import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause, untilAborted } from '../../lib/time.ts'
import { createRoutes } from '../routes/routes.ts'
import { createDispatcher } from './dispatch.ts'
import {
  type ListenAddress,
  type ListenerLimits,
  type ListenerTls,
  listen,
} from './listener/listen.ts'
import { createMetrics } from './metrics.ts'
import type { NodeApi } from './node-api.ts'
import { buildOpenApiDocument } from './openapi.ts'
import type { GrantedRight } from './rights.ts'
import { createRouter } from './router.ts'
import { createTunnel } from './tunnel.ts'
import { createChangeTracker } from './watch/change-tracker.ts'

/** One place where the API is served. */
export type ListenerConfig = {
  /** In messages: `control socket`. */
  name: string
  /** What is not there when its port is taken; the API when absent. */
  what?: string
  place: ListenAddress
  /** Encrypted, once this is known; undefined: then nobody listens there. */
  secure?: Promise<ListenerTls | undefined>
  /** The setting that moves it. */
  setting?: string
  right: GrantedRight
  /** Names that a Host may have besides addresses and localhost; absent: any. */
  hosts?: readonly string[]
  /** Who calls must bring it. */
  token?: string
  limits?: Partial<ListenerLimits>
}

export type ServeHttpOptions = {
  api: NodeApi
  listen: readonly ListenerConfig[]
  /** What is wrong with a place, told when it changes; undefined: it listens. */
  onProblem(name: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const LIMITS: ListenerLimits = {
  connections: 256,
  perSource: 256,
  headersMs: 5_000,
  requestMs: 15_000,
  stalledMs: 10_000,
}
const RETRY = { firstMs: 500, maxMs: 10_000 }

/**
 * The node over HTTP. A place that cannot be listened at is said, tried again, and no harm to the
 * others. Returns on abort; throws when the catalog, the node or the history ends.
 */
export const serveHttp = async (options: ServeHttpOptions): Promise<void> => {
  const { api, log, onProblem } = options
  const failed = new AbortController()
  const signal = AbortSignal.any([options.signal, failed.signal])
  const live = createChangeTracker(api)
  const metrics = createMetrics(api)
  const routes = createRoutes({
    metrics,
    description: () => buildOpenApiDocument(routes, api),
    find: () => shared.find,
  })
  const shared = { api, live, metrics, find: createRouter(routes), log }

  const keepListening = async ({ secure: wanted, ...listener }: ListenerConfig) => {
    const { name, place, right } = listener
    const aborted = untilAborted(signal).then(() => undefined)
    const secure = await Promise.race([wanted, aborted])
    if (wanted && !secure) return
    const limits = { ...LIMITS, ...listener.limits }
    const dispatch = createDispatcher(shared, { ...listener, ...limits })
    // Null: nothing yet, not even that it is well.
    let said: string | undefined | null = null
    const tell = (problem: string | undefined): void => {
      if (problem !== said) onProblem(name, problem)
      said = problem
    }
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await listen({
          place,
          secure,
          limits,
          signal,
          onRequest: (request, response) => void dispatch(request, response),
          onConnect: createTunnel(api, right),
          onListening: () => {
            failures = 0
            tell(undefined)
            log.info({ ...place, right }, `http: ${name}`)
          },
        })
      } catch (error) {
        if (signal.aborted) return
        tell(problemOf(listener, error))
      }
      await pause(backoffMs(failures, RETRY), signal)
    }
  }

  const serving = Promise.all(options.listen.map(keepListening))
  try {
    await live.run(signal)
  } finally {
    failed.abort()
    await serving
  }
}

const problemOf = (
  { name, place, setting, what = 'API' }: Omit<ListenerConfig, 'secure'>,
  error: unknown,
): string => {
  const { code } = error as NodeJS.ErrnoException
  if (!('port' in place) || code !== 'EADDRINUSE') return `http: ${name}: ${describeError(error)}`
  const who = "by a child or, on the host's network, by another program or node"
  return `http: port ${place.port} is taken (${who}): the ${what} is unavailable; free the port or give another ${setting}`
}
