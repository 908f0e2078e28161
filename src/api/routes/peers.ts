import type { Member } from '../../cluster/catalog/member.ts'
import { ref } from '../schema/components.ts'
import { HttpError } from '../server/http-error.ts'
import { parseQuery } from '../server/query.ts'
import { FORWARDED_HEADERS, isPeerRight } from '../server/rights.ts'
import {
  JSON_TYPE,
  json,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../server/route.ts'
import type { createRouter } from '../server/router.ts'

const ANSWER_MS = 10_000
/** A watch waits five minutes at most. */
const WATCH_MS = 310_000

/** What goes along to the other node, and what comes back. */
const ASKED = ['accept', 'if-none-match', 'last-event-id'] as const
const ANSWERED = ['content-type', 'etag', 'cache-control', 'retry-after', 'x-accel-buffering']

export const channelsRoute: Route = {
  method: 'GET',
  path: '/v1/channels',
  right: 'read',
  summary: 'Which other members this node can reach over the peer channel.',
  gives: { [JSON_TYPE]: ref('Channels') },
  handle: ({ api }) => json({ channels: api.peers.channels() }),
}

/**
 * Hands on what other routes answer. Only what those let anybody read: over there this node has more
 * rights than its caller has here.
 */
export const nodesRoute = (find: () => ReturnType<typeof createRouter>): Route => ({
  method: 'GET',
  path: '/v1/nodes/{node}/{path}',
  takesRest: true,
  right: 'read',
  summary:
    'The answer of another node to `GET /v1/<path>`, with the same parameters, watches and streams. `node` is a member id or the name of a node.',
  gives: { [JSON_TYPE]: {} },
  also: {
    404: 'There is no such node or path, or the node has no peer channel.',
    409: 'Several live nodes have this name.',
    502: 'The node cannot be reached.',
    504: 'The node did not answer in time.',
  },
  handle: (call) => {
    if (isPeerRight(call.right)) {
      throw new HttpError('forbidden', 'a request from another node is not forwarded again')
    }
    const { node = '', path = '' } = call.params
    const { route, params } = find()('GET', `/v1/${path}`)
    if (route.takesRest || route.right !== 'read') {
      throw new HttpError(
        'no-route',
        `/v1/${path.slice(0, 100)} cannot be forwarded to another node`,
      )
    }
    const query = parseQuery(call.search, route.query ?? {})
    const member = memberCalled(call, node)
    const { self } = call.api.catalog.snapshot()
    return member.id === self
      ? route.handle({ ...call, params, query })
      : handOn({ ...call, query }, member, path)
  },
})

const handOn = async (call: RouteRequest, member: Member, path: string): Promise<RouteResponse> => {
  call.live.hold.handOn(call.signal)
  const given = ASKED.flatMap((name) => {
    const value = call.header(name)
    return value === undefined ? [] : [[name, value]]
  })
  const { status, headers, body } = await call.api.peers.get(member, {
    path: `/v1/${path}${call.search === '' ? '' : `?${call.search}`}`,
    headers: { ...Object.fromEntries(given), ...FORWARDED_HEADERS },
    answerMs: call.query['watch'] === undefined ? ANSWER_MS : WATCH_MS,
    signal: call.signal,
  })
  const told = ANSWERED.flatMap((name) => (headers[name] ? [[name, `${headers[name]}`]] : []))
  return { status, headers: Object.fromEntries(told), body }
}

/** The member of this id, else the live one of this name, else the last one of it. */
const memberCalled = ({ api }: RouteRequest, wanted: string): Member => {
  const { version, members } = api.catalog.snapshot()
  const ofId = members.find(({ id }) => id === wanted)
  if (ofId) return ofId
  const named = members
    .filter(({ name }) => name === wanted)
    .sort((a, b) => startOf(b) - startOf(a))
  const [found, second] = named.filter(({ status }) => status === 'alive')
  if (found && second) {
    const why = `${wanted} may be ${found.id} or ${second.id}: use the id instead`
    throw new HttpError('ambiguous', why)
  }
  const last = found ?? named[0]
  if (last) return last
  if (version === 0) {
    const why = 'the members are not known yet: this node is still waiting for serf'
    throw new HttpError('not-known', why, { retryable: true })
  }
  const why = `there is no member ${wanted.slice(0, 100)} in this cluster; to list them: serfnode members, or /v1/members`
  throw new HttpError('no-route', why)
}

const startOf = ({ tags }: Member): number => Number(tags['timestamp'] ?? 0)
