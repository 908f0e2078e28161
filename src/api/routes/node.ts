import { ref } from '../schema/components.ts'
import { HttpError } from '../server/http-error.ts'
import type { LogLineView, LogsRequest } from '../server/node-api.ts'
import { toProblem } from '../server/problem.ts'
import { isPeerRight } from '../server/rights.ts'
import {
  JSON_TYPE,
  json,
  NDJSON_TYPE,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const CHILD = '/v1/children/{child}'
const NO_CHILD = { 404: 'There is no such child.' }
const LOGS_QUERY = {
  tail: {
    pattern: /^\d{1,4}$/,
    meaning: 'How many of the last lines to show. The default is 100.',
  },
  follow: {
    pattern: /^(1|true|0|false)?$/,
    meaning: 'Keep the connection open and send new lines.',
  },
}

const childOf = ({ api, params }: RouteRequest) => {
  const child = api.node.status().children.find(({ name }) => name === params['child'])
  if (child) return child
  const known = api.node.status().children.map(({ name }) => name)
  const names = known.length > 0 ? `it has ${known.join(', ')}` : 'it has none'
  throw new HttpError('no-route', `this node has no child ${params['child']}; ${names}`)
}

const control = (verb: 'restart' | 'stop' | 'start', summary: string): Route => ({
  method: 'POST',
  path: `${CHILD}/${verb}`,
  right: 'control',
  summary,
  gives: {},
  also: {
    204: 'Done.',
    ...NO_CHILD,
    409: 'The child has no container at the moment, or the Docker engine refused.',
  },
  handle: async (call) => {
    await call.api.children[verb](childOf(call).name)
    return { status: 204 }
  },
})

async function* jsonLines(lines: AsyncIterable<LogLineView>): AsyncGenerator<string> {
  try {
    for await (const line of lines) yield `${JSON.stringify(line)}\n`
  } catch (error) {
    // The answer has begun: the failure is its last line.
    yield `${JSON.stringify({ error: toProblem(error) })}\n`
  }
}

async function* plainLines(lines: AsyncIterable<LogLineView>): AsyncGenerator<string> {
  for await (const { line } of lines) yield `${line}\n`
}

const logs = async (
  call: RouteRequest,
  read: (wanted: LogsRequest) => Promise<AsyncIterable<LogLineView>>,
): Promise<RouteResponse> => {
  call.live.hold[isPeerRight(call.right) ? 'farLog' : 'log'](call.signal)
  const { tail = '100', follow = 'false' } = call.query
  const lines = await read({
    tail: Number(tail),
    follow: ['', '1', 'true'].includes(follow),
    signal: call.signal,
  })
  const plain = call.header('accept')?.includes('text/plain') ?? false
  return plain
    ? { type: 'text/plain; charset=utf-8', body: plainLines(lines) }
    : { type: NDJSON_TYPE, body: jsonLines(lines) }
}

const draining = (verb: 'drain' | 'undrain', summary: string): Route => ({
  method: 'POST',
  path: `/v1/${verb}`,
  right: 'control',
  summary,
  gives: {},
  also: {
    204: 'Done.',
    409: 'A child has no container at the moment, or the Docker engine refused.',
  },
  handle: async ({ api }) => {
    await api.drain[verb]()
    return { status: 204 }
  },
})

export const nodeRoutes: readonly Route[] = [
  draining('drain', 'Hides the service of this node, and stops its children some time later.'),
  draining('undrain', 'Starts the children of a drained node, and shows its service again.'),
  {
    method: 'GET',
    path: '/v1/node',
    right: 'read',
    summary: 'This node: its name, what it advertises, its warnings and its children.',
    query: WATCH_PARAMS,
    gives: { [JSON_TYPE]: ref('Node') },
    handle: (call) => longPoll(call, 'node', (index) => ({ index, ...call.api.node.status() })),
  },
  {
    method: 'GET',
    path: '/v1/children',
    right: 'read',
    summary: 'The children of this node, in the order of their start.',
    query: WATCH_PARAMS,
    gives: { [JSON_TYPE]: ref('Children') },
    handle: (call) =>
      longPoll(call, 'node', (index) => {
        const { children } = call.api.node.status()
        return { index, children }
      }),
  },
  {
    method: 'GET',
    path: CHILD,
    right: 'read',
    summary: 'One child.',
    gives: { [JSON_TYPE]: ref('Child') },
    also: NO_CHILD,
    handle: (call) => json(childOf(call)),
  },
  {
    method: 'GET',
    path: `${CHILD}/logs`,
    right: 'read',
    summary: 'The output of a child. With `Accept: text/plain` it is plain text.',
    query: LOGS_QUERY,
    gives: { [NDJSON_TYPE]: ref('LogLine'), 'text/plain': { type: 'string' } },
    also: { ...NO_CHILD, 409: 'The child has no container at the moment.' },
    handle: (call) => {
      const { name } = childOf(call)
      return logs(call, (wanted) => call.api.children.logs(name, wanted))
    },
  },
  {
    method: 'GET',
    path: '/v1/logs',
    right: 'read',
    summary: 'The output of this node itself. With `Accept: text/plain` it is plain text.',
    query: LOGS_QUERY,
    gives: { [NDJSON_TYPE]: ref('LogLine'), 'text/plain': { type: 'string' } },
    also: { 503: 'The node has no Docker socket, which is needed to read its output.' },
    handle: (call) => logs(call, call.api.logs),
  },
  control('restart', 'Restarts a child.'),
  control(
    'stop',
    'Stops a child. It stays stopped until it is started by hand or its node is restarted.',
  ),
  control('start', 'Starts a child that was stopped, or that is waiting for its next try.'),
]
