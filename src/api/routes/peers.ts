import type { Member } from '../../cluster/catalog/member.ts'
import type { ApiBody } from '../schema/components.ts'
import { HttpError } from '../server/http-error.ts'
import type { NodeApi } from '../server/node-api.ts'
import { assertOpenToProjects } from '../server/project-scope.ts'
import { parseQuery } from '../server/query.ts'
import { FORWARDED_HEADERS, isPeerRight, PROJECT_HEADER } from '../server/rights.ts'
import {
  type ApiRoute,
  JSON_TYPE,
  json,
  type RouteRequest,
  type RouteResponse,
} from '../server/route.ts'
import type { Router } from '../server/router.ts'

const RESPONSE_TIMEOUT_MS = 10_000
/** A watch waits five minutes at most. */
const WATCH_TIMEOUT_MS = 310_000

/** The only headers that are passed through in each direction. */
const REQUEST_HEADERS = ['accept', 'if-none-match', 'last-event-id']
const RESPONSE_HEADERS = [
  'content-type',
  'etag',
  'cache-control',
  'retry-after',
  'x-accel-buffering',
]

export const channelsRoute: ApiRoute = {
  method: 'GET',
  path: '/v1/channels',
  right: 'read',
  summary: 'Which other members this node can reach over the peer channel.',
  produces: { [JSON_TYPE]: 'Channels' },
  handle: ({ api }) => json<ApiBody<'Channels'>>({ channels: api.peers.channels() }),
}

/**
 * Forwards a GET request to another node. Only routes with the right `read` are forwarded, because
 * this node has more rights on the other node than the client has here.
 */
export const forwardRoute = (router: Router): ApiRoute => ({
  method: 'GET',
  path: '/v1/nodes/{node}/{path}',
  hasWildcard: true,
  right: 'read',
  summary:
    'The response of another node to `GET /v1/<path>`, with the same parameters, watches and streams. `node` is a member id or the name of a node.',
  produces: { [JSON_TYPE]: {} },
  statuses: {
    404: 'There is no such node or path, or the node has no peer channel.',
    409: 'Several live nodes have this name.',
    502: 'The node cannot be reached.',
    504: 'The node did not respond in time.',
  },
  handle: (request) => {
    if (isPeerRight(request.right)) {
      throw new HttpError('forbidden', 'a request from another node is not forwarded again')
    }
    const { node = '', path = '' } = request.params
    const { route, params } = router('GET', `/v1/${path}`)
    if (route.hasWildcard || route.right !== 'read') {
      const message = `/v1/${path.slice(0, 100)} cannot be forwarded to another node`
      throw new HttpError('no-route', message)
    }
    if (request.project) assertOpenToProjects(route.path)
    const query = parseQuery(request.search, route.query ?? {})
    const member = resolveMember(request.api, node)
    return member.id === request.api.catalog.snapshot().self
      ? route.handle({ ...request, params, query })
      : forward({ ...request, query }, member, path)
  },
})

const forward = async (
  { api, limiter, header, query, search, project, signal }: RouteRequest,
  member: Member,
  path: string,
): Promise<RouteResponse> => {
  limiter.acquire('forward', signal)
  const requestHeaders = REQUEST_HEADERS.flatMap((name) => {
    const value = header(name)
    return value === undefined ? [] : [[name, value]]
  })
  const { status, headers, body } = await api.peers.get(member, {
    path: `/v1/${path}${search === '' ? '' : `?${search}`}`,
    headers: {
      ...Object.fromEntries(requestHeaders),
      ...FORWARDED_HEADERS,
      ...(project && { [PROJECT_HEADER]: project }),
    },
    timeoutMs: query['watch'] === undefined ? RESPONSE_TIMEOUT_MS : WATCH_TIMEOUT_MS,
    signal,
  })
  const responseHeaders = RESPONSE_HEADERS.flatMap((name) =>
    headers[name] ? [[name, `${headers[name]}`]] : [],
  )
  return { status, headers: Object.fromEntries(responseHeaders), body }
}

/** Prefers the member with this id, then the live member with this name, then the newest one. */
const resolveMember = (api: NodeApi, idOrName: string): Member => {
  const { version, members } = api.catalog.snapshot()
  const byId = members.find(({ id }) => id === idOrName)
  if (byId) return byId
  const byName = members
    .filter(({ name }) => name === idOrName)
    .sort((a, b) => startTime(b) - startTime(a))
  const [alive, otherAlive] = byName.filter(({ status }) => status === 'alive')
  if (alive && otherAlive) {
    const message = `${idOrName} may be ${alive.id} or ${otherAlive.id}: use the id instead`
    throw new HttpError('ambiguous', message)
  }
  const member = alive ?? byName[0]
  if (member) return member
  if (version === 0) {
    const message = 'the members are not known yet: this node is still waiting for serf'
    throw new HttpError('not-known', message, { retryable: true })
  }
  const message = `there is no member ${idOrName.slice(0, 100)} in this cluster`
  throw new HttpError('no-route', message, {
    steps: [{ text: 'to list them, get /v1/members or run', command: 'serfnode members' }],
  })
}

const startTime = ({ tags }: Member): number => Number(tags['timestamp'] ?? 0)
