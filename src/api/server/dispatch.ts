// Takes one request from its first check to the last byte of its response: guard, routing, rights,
// query and body, the route's handler, and the conversion of errors to problem details.
import type { IncomingMessage, ServerResponse } from 'node:http'
import { MEMBER_HEADER } from '../../cluster/rpc/peer-client.ts'
import { callerOf } from '../../cluster/rpc/tls.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import type { RouterLoader } from '../routes/load-router.ts'
import type { ConcurrencyLimiter } from './concurrency-limits.ts'
import { createGuard, type GuardOptions } from './guard.ts'
import { HttpError } from './http-error.ts'
import type { ApiMetrics } from './metrics.ts'
import type { NodeApi } from './node-api.ts'
import { problemHeaders, problemResponse, toProblem } from './problem.ts'
import { parseQuery } from './query.ts'
import { hasBody, readJson } from './read-body.ts'
import { type GrantedRight, hasRight, isPeerRight, PROJECT_HEADER } from './rights.ts'
import type { ApiRoute, RouteResponse } from './route.ts'
import { closeSignal, sendResponse } from './send.ts'
import type { ChangeTracker } from './watch/change-tracker.ts'

const MAX_URL_LENGTH = 2_048

/** What all listeners share. */
type DispatchContext = {
  api: NodeApi
  tracker: ChangeTracker
  limiter: ConcurrencyLimiter
  metrics: ApiMetrics
  loadRouter: RouterLoader
  log: Logger
}

/** Returns the request handler of one listener. It never rejects. */
export const createDispatcher = (
  { api, tracker, limiter, metrics, loadRouter, log }: DispatchContext,
  { right, stalledMs, ...guardOptions }: GuardOptions & { right: GrantedRight; stalledMs: number },
) => {
  const guard = createGuard(guardOptions)

  const handle = async (
    request: IncomingMessage,
    signal: AbortSignal,
    onRouted: (route: ApiRoute) => void,
  ): Promise<RouteResponse> => {
    const { method = '', url = '', headers } = request
    if (url.length > MAX_URL_LENGTH) {
      throw new HttpError('url-size', `the URL is longer than ${MAX_URL_LENGTH} characters`)
    }
    const caller = guard(headers)
    const project = caller ? projectOfKey(caller) : headers[PROJECT_HEADER]?.toString()
    const queryStart = url.indexOf('?')
    const path = queryStart < 0 ? url : url.slice(0, queryStart)
    const { route, params } = (await loadRouter(path))(method, path)
    onRouted(route)
    if (!hasRight(right, route)) throw forbiddenError(right, route)
    const scopedApi = project
      ? (await import('./project-scope.ts')).scopeApi(api, project, route.path)
      : api
    const search = queryStart < 0 ? '' : url.slice(queryStart + 1)
    const query = route.hasWildcard ? {} : parseQuery(search, route.query ?? {})
    if (!route.body && hasBody(request)) {
      throw new HttpError('json', `${method} ${route.path} takes no body`)
    }
    const onLargeBody = () => limiter.acquire('largeRequest', signal)
    return route.handle({
      api: scopedApi,
      project,
      tracker,
      limiter,
      params,
      query,
      search,
      right,
      peer: callerOf(request.socket),
      header: (name) => headers[name]?.toString(),
      rawBody: route.body && (await readJson(request, route.body.maxBytes, onLargeBody)),
      signal,
    })
  }

  const toErrorResponse = (error: unknown, request: IncomingMessage): RouteResponse => {
    if (!(error instanceof SerfnodeError)) {
      const fields = { path: request.url?.slice(0, 200), error: describeError(error) }
      log.error(fields, 'http: request failed')
    }
    // The unread rest of a body would be parsed as the next request.
    const hasUnreadBody = hasBody(request) && !request.complete
    const headers = { ...problemHeaders(error), ...(hasUnreadBody && { connection: 'close' }) }
    return { ...problemResponse(toProblem(error)), headers }
  }

  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const startedAt = performance.now()
    let path = 'none'
    let isLongPoll = false
    const result = await handle(request, closeSignal(response), (route) => {
      path = route.path
      isLongPoll = /watch=|^\/v1\/(records\/|listing)/.test(request.url ?? '')
    }).catch((error: unknown) => toErrorResponse(error, request))
    // Lets the calling node detect that another node has taken over this address.
    if (isPeerRight(right)) {
      result.headers = { ...result.headers, [MEMBER_HEADER]: api.node.status().id }
    }
    const withoutBody = request.method === 'HEAD'
    const isStream = typeof result.body === 'object' && Symbol.asyncIterator in result.body
    try {
      await sendResponse(response, result, { withoutBody, stalledMs })
    } catch (error) {
      // The headers are sent, so only a broken connection tells the client that the body is incomplete.
      log.warn({ path, error: describeError(error) }, 'http: response aborted')
      response.destroy()
    }
    const seconds = isLongPoll || isStream ? undefined : (performance.now() - startedAt) / 1000
    metrics.recordRequest(path, result.status ?? 200, seconds)
  }
}

const forbiddenError = (granted: GrantedRight, { right: required }: ApiRoute): HttpError =>
  new HttpError(
    'forbidden',
    granted === 'gossip'
      ? 'this node does not serve its API to other nodes (SERFNODE_API=off)'
      : `this needs the right "${required}", but this listener grants "${granted}"; see docs/reference/http-api.md`,
  )
