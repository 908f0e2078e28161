import type { IncomingMessage, ServerResponse } from 'node:http'
import { MEMBER_HEADER } from '../../cluster/rpc/peer-client.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { createGuard, type GuardOptions } from './guard.ts'
import { HttpError } from './http-error.ts'
import type { ApiMetrics } from './metrics.ts'
import type { NodeApi } from './node-api.ts'
import { problemHeaders, toProblem } from './problem.ts'
import { parseQuery } from './query.ts'
import { hasBody, readJson } from './read-body.ts'
import { type GrantedRight, hasRight, isPeerRight } from './rights.ts'
import { json, PROBLEM_TYPE, type Route, type RouteRequest, type RouteResponse } from './route.ts'
import type { createRouter } from './router.ts'
import { sendResponse } from './send.ts'
import type { ChangeTracker } from './watch/change-tracker.ts'

const URL_LIMIT = 2_048

export type DispatchOptions = {
  api: NodeApi
  live: ChangeTracker
  metrics: ApiMetrics
  find: ReturnType<typeof createRouter>
  log: Logger
}

/** One request from its first check to the last byte of its answer; never rejects. */
export const createDispatcher = (
  { api, live, metrics, find, log }: DispatchOptions,
  { right, stalledMs, ...guarded }: GuardOptions & { right: GrantedRight; stalledMs: number },
) => {
  const guard = createGuard(guarded)
  const ownId = (): string => api.node.status().id

  const handle = async (
    request: IncomingMessage,
    signal: AbortSignal,
    found: (route: Route) => void,
  ): Promise<RouteResponse> => {
    const { method = '', url = '', headers } = request
    if (url.length > URL_LIMIT) {
      throw new HttpError('url-size', `an address may have ${URL_LIMIT} characters at most`)
    }
    guard(headers)
    const at = url.indexOf('?')
    const { route, params } = find(method, at < 0 ? url : url.slice(0, at))
    found(route)
    if (!hasRight(right, route)) throw notAllowed(right, route)
    const search = at < 0 ? '' : url.slice(at + 1)
    const query = route.takesRest ? {} : parseQuery(search, route.query ?? {})
    if (!route.takes && hasBody(request)) {
      throw new HttpError('json', `${method} ${route.path} takes no body`)
    }
    const call: RouteRequest = {
      api,
      live,
      params,
      query,
      search,
      right,
      header: (name) => headers[name]?.toString(),
      body: route.takes
        ? await readJson(request, route.bodyLimit, () => live.hold.raise(signal))
        : undefined,
      signal,
    }
    return route.handle(call)
  }

  const refusal = (error: unknown, request: IncomingMessage): RouteResponse => {
    const problem = toProblem(error)
    if (!(error instanceof SerfnodeError)) {
      log.error({ path: request.url?.slice(0, 200), error: describeError(error) }, 'http: failed')
    }
    // What is left of a body that nobody reads would be taken for the next request.
    const isRestLeft = hasBody(request) && !request.complete
    const headers = { ...problemHeaders(error), ...(isRestLeft && { connection: 'close' }) }
    return { ...json(problem), status: problem.status, type: PROBLEM_TYPE, headers }
  }

  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const began = performance.now()
    const gone = new AbortController()
    response.on('close', () => gone.abort())
    // A reader that resets its connection is no failure of ours.
    response.on('error', () => gone.abort())
    let path = 'none'
    let waits = false
    const answer = await handle(request, gone.signal, (route) => {
      path = route.path
      waits = /watch=|^\/v1\/records\//.test(request.url ?? '')
    }).catch((error: unknown) => refusal(error, request))
    // Whoever asked the address of one node must not take the answer of another.
    if (isPeerRight(right)) answer.headers = { ...answer.headers, [MEMBER_HEADER]: ownId() }
    const withoutBody = request.method === 'HEAD'
    const isStream = typeof answer.body === 'object' && Symbol.asyncIterator in answer.body
    try {
      await sendResponse(response, answer, { withoutBody, stalledMs })
    } catch (error) {
      // The answer has begun: all that is left is to break it off, so that it is not taken as whole.
      log.warn({ path, error: describeError(error) }, 'http: response aborted')
      response.destroy()
    }
    const seconds = waits || isStream ? undefined : (performance.now() - began) / 1000
    metrics.answered(path, answer.status ?? 200, seconds)
  }
}

const notAllowed = (right: GrantedRight, { right: needed }: Route): HttpError => {
  const why =
    right === 'gossip'
      ? 'this node does not serve its API to other nodes (SERFNODE_API=off)'
      : `this needs the right "${needed}", and "${right}" is given here; see docs/reference/http-api.md`
  return new HttpError('forbidden', why)
}
