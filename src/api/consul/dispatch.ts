// Takes one request to Consul's API from its token to its answer.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { ConsulClient } from '../../cluster/catalog/consul/model.ts'
import { clientKey, createConsulModels } from '../../cluster/catalog/consul/models.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { createGuard, type GuardOptions } from '../server/guard.ts'
import type { NodeApi } from '../server/node-api.ts'
import { toProblem } from '../server/problem.ts'
import { hasBody, readBytes } from '../server/read-body.ts'
import { type GrantedRight, hasRight } from '../server/rights.ts'
import type { RouteResponse } from '../server/route.ts'
import { closeSignal, sendResponse } from '../server/send.ts'
import { type BlockingRequest, createBlockingQueries, jsonAnswer } from './blocking.ts'
import { BLOCKING_ROUTES, PLAIN_ROUTES } from './catalog-routes.ts'
import { deleteKv, readKv, writeKv } from './kv-routes.ts'
import { ConsulError, checkQuery, needsConsensus, parseBlocking, toRequestKey } from './query.ts'

type ConsulListener = GuardOptions & { right: GrantedRight; stalledMs: number }

/** `path` is decoded, and without `/v1/`. */
type ConsulRequest = {
  method: string
  path: string
  query: URLSearchParams
  client: ConsulClient
  signal: AbortSignal
}

const MAX_VALUE_BYTES = 64 * 1024
const DOCS = 'docs/reference/consul-api.md'

/** Returns the request handler of one listener. It never rejects. */
export const createConsulDispatcher = (
  { api, log }: { api: NodeApi; log: Logger },
  { right, stalledMs, ...guardOptions }: ConsulListener,
) => {
  const guard = createGuard(guardOptions)
  const models = createConsulModels(api)
  const awaitAnswer = createBlockingQueries()

  const identify = ({ headers }: IncomingMessage, query: URLSearchParams): ConsulClient => {
    const token = headers['x-consul-token'] ?? query.get('token')
    const service = guard(token ? { ...headers, authorization: `Bearer ${token}` } : headers)
    if (service !== undefined) return { type: 'replica', service }
    return { type: guardOptions.token === undefined ? 'local' : 'outside' }
  }

  const block = async (
    { path, query, client, signal }: ConsulRequest,
    resource: Pick<BlockingRequest, 'version' | 'render' | 'source'>,
  ): Promise<RouteResponse> => {
    const key = `${clientKey(client)} ${toRequestKey(path, query)}`
    const { index, ...answer } = await awaitAnswer({
      key,
      ...resource,
      ...parseBlocking(query),
      signal,
    })
    const headers = {
      'X-Consul-Index': `${index}`,
      'X-Consul-KnownLeader': 'true',
      'X-Consul-LastContact': '0',
    }
    return { ...answer, headers }
  }

  const handleKv = async (request: ConsulRequest, message: IncomingMessage) => {
    const { method, path, query } = request
    const { kv } = api
    const key = path.replace(/^kv\/*/, '')
    if (method === 'GET')
      return block(request, { version: kv.index, render: () => readKv(kv, key, query), source: kv })
    if (method !== 'PUT' && method !== 'DELETE') throw methodError(method)
    if (!hasRight(right, { right: 'events' }))
      throw new ConsulError(403, 'Permission denied: SERFNODE_API=read allows no writes')
    if (method === 'DELETE') await deleteKv(kv, key, query)
    else await writeKv(kv, key, query, () => readBytes(message, MAX_VALUE_BYTES))
    return jsonAnswer(true)
  }

  const handleCatalog = async (request: ConsulRequest): Promise<RouteResponse> => {
    const { method, path, query, client } = request
    const [, key = '', name = ''] = /^([\w-]+\/[\w-]+\/?)(.*)$/s.exec(path) ?? []
    const [blocking, plain] = [BLOCKING_ROUTES[key], PLAIN_ROUTES[key]]
    const route = blocking ?? plain
    if (!route || (name !== '' && !key.endsWith('/'))) throw unknownRouteError(path)
    if (method !== 'GET') throw methodError(method)
    if (key.endsWith('/') && name === '') throw new ConsulError(400, 'Missing name')
    // An empty answer would make clients drop all their targets.
    if (!api.isCatalogComplete())
      throw new ConsulError(503, 'this node has just started; try again')
    const { self } = api.catalog.snapshot()
    const version = () => models.of(client)
    const render = () => jsonAnswer(route({ model: version(), name, query, self }))
    return blocking ? block(request, { version, render, source: models }) : render()
  }

  const handle = async (message: IncomingMessage, signal: AbortSignal): Promise<RouteResponse> => {
    const [, rawPath = '', search] = /^([^?]*)\??(.*)$/s.exec(message.url ?? '') ?? []
    const query = new URLSearchParams(search)
    const client = identify(message, query)
    if (!rawPath.startsWith('/v1/')) throw unknownRouteError(rawPath)
    checkQuery(query)
    const path = decodePath(rawPath.slice('/v1/'.length))
    const request = { method: message.method ?? '', path, query, client, signal }
    return /^kv(\/|$)/.test(path) ? handleKv(request, message) : handleCatalog(request)
  }

  const toErrorResponse = (error: unknown, message: IncomingMessage): RouteResponse => {
    if (!(error instanceof ConsulError || error instanceof SerfnodeError))
      log.error({ error: describeError(error) }, 'consul: request failed')
    const { status, message: text } = toConsulError(error)
    // The unread rest of a body would be parsed as the next request.
    const headers = hasBody(message) && !message.complete ? { connection: 'close' } : undefined
    return { status, type: 'text/plain; charset=utf-8', body: text, ...(headers && { headers }) }
  }

  return async (message: IncomingMessage, response: ServerResponse): Promise<void> => {
    const result = await handle(message, closeSignal(response)).catch((error: unknown) =>
      toErrorResponse(error, message),
    )
    await sendResponse(response, result, {
      withoutBody: message.method === 'HEAD',
      stalledMs,
    }).catch(() => response.destroy())
  }
}

const toConsulError = (error: unknown): ConsulError => {
  if (error instanceof ConsulError) return error
  const { status, detail } = toProblem(error)
  return status === 401
    ? new ConsulError(403, 'Permission denied: send the token of the API as X-Consul-Token')
    : new ConsulError(status, detail)
}

const decodePath = (path: string): string => {
  try {
    return decodeURIComponent(path)
  } catch {
    throw new ConsulError(400, 'the path is not valid percent-encoding')
  }
}

const methodError = (method: string): ConsulError =>
  new ConsulError(405, `method ${method} not allowed`)

const unknownRouteError = (path: string): ConsulError => {
  if (path.startsWith('session/')) return needsConsensus('a session')
  if (path === 'txn') return needsConsensus('a transaction')
  if (/^(agent\/(service|check)|catalog)\/(de)?register/.test(path))
    return new ConsulError(
      400,
      'services cannot be registered: they come from roles and Compose files',
    )
  return new ConsulError(404, `no such route; ${DOCS} lists those that Serfnode has`)
}
