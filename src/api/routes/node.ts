import type { ApiBody } from '../schema/components.ts'
import { HttpError } from '../server/http-error.ts'
import type { LogLineView, LogsRequest } from '../server/node-api.ts'
import { toProblem } from '../server/problem.ts'
import { isPeerRight } from '../server/rights.ts'
import {
  type ApiRoute,
  JSON_TYPE,
  json,
  NDJSON_TYPE,
  type RouteRequest,
  type RouteResponse,
  toJsonLine,
} from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const CHILD_PATH = '/v1/children/{child}'
const NO_CHILD = { 404: 'There is no such child.' }
const LOG_PARAMS = {
  tail: {
    pattern: /^\d{1,4}$/,
    description: 'How many of the last lines to show. The default is 100.',
  },
  follow: {
    pattern: /^(1|true|0|false)?$/,
    description: 'Keep the connection open and send new lines, also across restarts and updates.',
  },
}
const LOG_FORMATS: ApiRoute['produces'] = {
  [NDJSON_TYPE]: 'LogLine',
  'text/plain': { type: 'string' },
}

const requireChild = ({ api, params }: RouteRequest): ApiBody<'Child'> => {
  const { children } = api.node.status()
  const child = children.find(({ name }) => name === params['child'])
  if (child) return child
  const names = children.map(({ name }) => name).join(', ') || 'none'
  throw new HttpError('no-route', `this node has no child ${params['child']}; it has ${names}`)
}

const childActionRoute = (action: 'restart' | 'stop' | 'start', summary: string): ApiRoute => ({
  method: 'POST',
  path: `${CHILD_PATH}/${action}`,
  right: 'control',
  summary,
  statuses: {
    204: 'Done.',
    ...NO_CHILD,
    409: 'The child has no container at the moment, a hook of a replica has failed, or the Docker engine refused.',
  },
  handle: async (request) => {
    await request.api.children[action](requireChild(request).name)
    return { status: 204 }
  },
})

const drainRoute = (action: 'drain' | 'undrain', summary: string): ApiRoute => ({
  method: 'POST',
  path: `/v1/${action}`,
  right: 'control',
  summary,
  statuses: {
    204: 'Done.',
    409: 'A child has no container at the moment, or the Docker engine refused.',
  },
  handle: async ({ api }) => {
    await api.drain[action]()
    return { status: 204 }
  },
})

async function* toNdjson(lines: AsyncIterable<LogLineView>): AsyncGenerator<string> {
  try {
    for await (const line of lines) yield toJsonLine(line)
  } catch (error) {
    // The status is already sent, so the error becomes the last line.
    yield toJsonLine<ApiBody<'LogLine'>>({ error: toProblem(error) })
  }
}

async function* toPlainText(lines: AsyncIterable<LogLineView>): AsyncGenerator<string> {
  for await (const { line } of lines) yield `${line}\n`
}

const streamLogs = async (
  { limiter, right, query, header, signal }: RouteRequest,
  openLogs: (options: LogsRequest) => Promise<AsyncIterable<LogLineView>>,
): Promise<RouteResponse> => {
  limiter.acquire(isPeerRight(right) ? 'peerLog' : 'log', signal)
  const { tail = '100', follow = 'false' } = query
  const lines = await openLogs({
    tail: Number(tail),
    follow: ['', '1', 'true'].includes(follow),
    signal,
  })
  return header('accept')?.includes('text/plain')
    ? { type: 'text/plain; charset=utf-8', body: toPlainText(lines) }
    : { type: NDJSON_TYPE, body: toNdjson(lines) }
}

export const nodeRoutes: readonly ApiRoute[] = [
  drainRoute('drain', 'Hides the service of this node, and stops its children after a delay.'),
  drainRoute('undrain', 'Starts the children of a drained node, and advertises its service again.'),
  {
    method: 'GET',
    path: '/v1/node',
    right: 'read',
    summary: 'This node: its name, what it advertises, its warnings and its children.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Node' },
    handle: (request) =>
      longPoll<ApiBody<'Node'>>(request, 'node', (index) => ({
        index,
        ...request.api.node.status(),
      })),
  },
  {
    method: 'GET',
    path: '/v1/children',
    right: 'read',
    summary: 'The children of this node, in start order.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Children' },
    handle: (request) =>
      longPoll<ApiBody<'Children'>>(request, 'node', (index) => ({
        index,
        children: request.api.node.status().children,
      })),
  },
  {
    method: 'GET',
    path: CHILD_PATH,
    right: 'read',
    summary: 'One child.',
    produces: { [JSON_TYPE]: 'Child' },
    statuses: NO_CHILD,
    handle: (request) => json(requireChild(request)),
  },
  {
    method: 'GET',
    path: `${CHILD_PATH}/logs`,
    right: 'read',
    summary: 'The output of a child. With `Accept: text/plain` it is plain text.',
    query: LOG_PARAMS,
    produces: LOG_FORMATS,
    statuses: { ...NO_CHILD, 409: 'The child has no container at the moment.' },
    handle: (request) => {
      const { name } = requireChild(request)
      return streamLogs(request, (options) => request.api.children.logs(name, options))
    },
  },
  {
    method: 'GET',
    path: '/v1/logs',
    right: 'read',
    summary: 'The output of this node itself. With `Accept: text/plain` it is plain text.',
    query: LOG_PARAMS,
    produces: LOG_FORMATS,
    statuses: { 503: 'The node has no Docker socket, which is needed to read its output.' },
    handle: (request) => streamLogs(request, request.api.logs),
  },
  childActionRoute('restart', 'Restarts a child.'),
  childActionRoute(
    'stop',
    'Stops a child. It stays stopped until it is started manually or its node is restarted.',
  ),
  childActionRoute('start', 'Starts a child that was stopped, or that is waiting to be retried.'),
]
