import { listLeaders } from '../../cluster/catalog/leader.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import type { ApiBody } from '../schema/components.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'
import { cacheRendering } from '../server/watch/render-cache.ts'

const NOT_KNOWN = { 503: 'The agent has no data from Serf yet.' }

const renderMembers = cacheRendering<ApiBody<'Members'>>(({ stale, self, members }, index) => ({
  index,
  stale,
  self,
  members,
}))

const renderServices = cacheRendering<ApiBody<'Services'>>(({ stale, services }, index) => ({
  index,
  stale,
  services: [...groupByRole(services).values()].flat(),
}))

const renderLeaders = cacheRendering<ApiBody<'Leaders'>>((snapshot, index) => ({
  index,
  stale: snapshot.stale,
  leaders: listLeaders(snapshot).map(({ role, service, epoch }) => ({
    role,
    id: service.id,
    name: service.name,
    service_ip: service.service_ip,
    ports: service.ports,
    ...(epoch !== undefined && { epoch }),
  })),
}))

export const catalogRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/members',
    right: 'read',
    summary: 'All members that this node knows, whatever their status.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Members' },
    statuses: NOT_KNOWN,
    handle: (request) =>
      longPoll(request, 'catalog', (index) => renderMembers(request.api.catalog.snapshot(), index)),
  },
  {
    method: 'GET',
    path: '/v1/services',
    right: 'read',
    summary: 'The services of live members, sorted by role. The oldest of each role comes first.',
    query: {
      role: { pattern: /^[ -~]{1,128}$/, description: 'Only services of this role.' },
      ...WATCH_PARAMS,
    },
    produces: { [JSON_TYPE]: 'Services' },
    statuses: NOT_KNOWN,
    handle: (request) =>
      longPoll<ApiBody<'Services'>>(request, 'catalog', (index) => {
        const snapshot = request.api.catalog.snapshot()
        const { role } = request.query
        if (role === undefined) return renderServices(snapshot, index)
        const matching = snapshot.services.filter((service) => service.role === role)
        return { index, stale: snapshot.stale, services: groupByRole(matching).get(role) ?? [] }
      }),
  },
  {
    method: 'GET',
    path: '/v1/leaders',
    right: 'read',
    summary:
      'The leader of each role: the member that claimed it last, or else the oldest. This is not a lock.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Leaders' },
    statuses: NOT_KNOWN,
    handle: (request) =>
      longPoll(request, 'catalog', (index) => renderLeaders(request.api.catalog.snapshot(), index)),
  },
  {
    method: 'POST',
    path: '/v1/lead',
    right: 'events',
    summary: 'Makes this node the leader of its role. The newest claim wins.',
    produces: { [JSON_TYPE]: 'Lead' },
    handle: async ({ api }) => json<ApiBody<'Lead'>>(await api.lead()),
  },
  {
    method: 'GET',
    path: '/v1/names',
    right: 'read',
    summary: 'What the role names resolve to on this node, as its children see them.',
    produces: { [JSON_TYPE]: 'Names' },
    handle: ({ api }) => json<ApiBody<'Names'>>({ names: api.names() }),
  },
]
