// The client of a node's API for commands and the dashboard, over any link.
import { setMaxListeners } from 'node:events'
import { type Query, toQuery } from '../../api/client/payloads.ts'
import { type Exchange, exchange, lastOf } from './exchange.ts'
import { type Explanation, NodeError, noAnswer, type RequestFailure } from './node-error.ts'
import type { NodeLink } from './node-link.ts'
import type { FollowRoutes, GetRoutes, LogRecord, PostRoutes, WatchRoutes } from './routes.ts'

const READ_TIMEOUT_MS = 60_000
const WATCH_WAIT_MS = 30_000
const LINES = 'application/x-ndjson'

type NodeClientOptions = {
  signal: AbortSignal
  /** For `get` and `post`. By default a POST lasts for as long as the node answers other requests. */
  timeoutMs?: number | undefined
  /** Words a failure for the user. */
  explain?(failure: RequestFailure): Explanation
  /** For a node that is not trusted: whether a response is usable. */
  accepts?(path: keyof GetRoutes, response: object): boolean
}

/** Calls fail as `exchange` does. The client needs no closing. */
export const createNodeClient = (
  link: NodeLink,
  { signal, timeoutMs, explain, accepts = () => true }: NodeClientOptions,
) => {
  setMaxListeners(0, signal)
  const explained = ({ failure }: NodeError) => new NodeError(failure, explain?.(failure))

  async function* send<Line>(path: string, request: Omit<Exchange, 'signal'>) {
    try {
      yield* exchange(link, path, { ...request, signal }) as AsyncIterable<Line>
    } catch (error) {
      if (!(error instanceof NodeError)) throw error
      throw explained(error)
    }
  }

  const get = async <Path extends keyof GetRoutes>(
    path: Path,
    query: Query = {},
  ): Promise<GetRoutes[Path]> => {
    const limitMs = (timeoutMs ?? READ_TIMEOUT_MS) + (query['watch'] ? WATCH_WAIT_MS : 0)
    const response = await lastOf(
      send<GetRoutes[Path]>(path + toQuery(query), { timeoutMs: limitMs }),
    )
    if (response && accepts(path, response)) return response
    throw explained(noAnswer('malformed', `its response to ${path} has an unexpected format`))
  }

  /** Yields the state now, after each change, and every 30 s. It ends only by throwing. */
  async function* watch<Path extends keyof WatchRoutes>(
    path: Path,
    query: Query = {},
  ): AsyncGenerator<GetRoutes[Path], never, undefined> {
    for (let index: string | undefined; ; ) {
      const state: GetRoutes[Path] = await get(path, {
        ...query,
        watch: index,
        wait: index && `${WATCH_WAIT_MS}ms`,
      })
      index = state.index
      yield state
    }
  }

  return {
    get,
    watch,

    /** Watches until `check` has a truthy result, and resolves to that. */
    async until<Path extends keyof WatchRoutes, Result>(
      path: Path,
      check: (state: GetRoutes[Path]) => Result | false | undefined,
    ): Promise<Result> {
      for (const states = watch(path); ; ) {
        const result = check((await states.next()).value)
        if (result) return result
      }
    },

    post: <Path extends keyof PostRoutes>(path: Path, body?: object) =>
      lastOf(send(path, { method: 'POST', body, timeoutMs })) as Promise<PostRoutes[Path]>,

    /** Posts, and yields the lines of the response as they arrive. */
    follow: <Path extends keyof FollowRoutes>(path: Path, body?: object, query: Query = {}) =>
      send<FollowRoutes[Path]>(path + toQuery(query), { method: 'POST', body, accept: LINES }),

    /** The replaced and failed containers of a host, not yet validated. */
    previousLogs: (query: Query) =>
      send<unknown>(`/v1/previous-logs${toQuery(query)}`, {
        accept: LINES,
        timeoutMs: timeoutMs ?? READ_TIMEOUT_MS,
      }),

    /** The log of a child or, without one, of the node. */
    logs: (child: string | undefined, { tail, follow }: { tail: number; follow?: boolean }) => {
      const owner = child ? `/children/${encodeURIComponent(child)}` : ''
      const query = toQuery({ tail, follow: follow ? 1 : undefined })
      return send<LogRecord>(`/v1${owner}/logs${query}`, { accept: LINES })
    },
  }
}

export type NodeClient = ReturnType<typeof createNodeClient>
