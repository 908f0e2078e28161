import { listLeaders } from '../../cluster/catalog/leader.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { ref } from '../schema/components.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'
import { cacheRendering } from '../server/watch/render-cache.ts'

const NOT_KNOWN = { 503: 'The agent has no data from Serf yet.' }

const members = cacheRendering(({ stale, self, members }) => ({ stale, self, members }))
const services = cacheRendering(({ stale, services }) => ({
  stale,
  services: [...groupByRole(services).values()].flat(),
}))

const leading = cacheRendering((snapshot) => ({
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

export const catalogRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/members',
    right: 'read',
    summary: 'All members that this node knows, whatever their status.',
    query: WATCH_PARAMS,
    gives: { [JSON_TYPE]: ref('Members') },
    also: NOT_KNOWN,
    handle: (call) =>
      longPoll(call, 'catalog', (index) => members(call.api.catalog.snapshot(), index)),
  },
  {
    method: 'GET',
    path: '/v1/services',
    right: 'read',
    summary: 'The services of live members, sorted by role. The oldest of each role comes first.',
    query: {
      role: { pattern: /^[ -~]{1,128}$/, meaning: 'Only services of this role.' },
      ...WATCH_PARAMS,
    },
    gives: { [JSON_TYPE]: ref('Services') },
    also: NOT_KNOWN,
    handle: (call) =>
      longPoll(call, 'catalog', (index) => {
        const snapshot = call.api.catalog.snapshot()
        const { role } = call.query
        if (role === undefined) return services(snapshot, index)
        const of = groupByRole(snapshot.services.filter((service) => service.role === role)).get(
          role,
        )
        return { index, stale: snapshot.stale, services: of ?? [] }
      }),
  },
  {
    method: 'GET',
    path: '/v1/leaders',
    right: 'read',
    summary:
      'The member that leads each role: the one that claimed it last, else the oldest. This is not a lock.',
    query: WATCH_PARAMS,
    gives: { [JSON_TYPE]: ref('Leaders') },
    also: NOT_KNOWN,
    handle: (call) =>
      longPoll(call, 'catalog', (index) => leading(call.api.catalog.snapshot(), index)),
  },
  {
    method: 'POST',
    path: '/v1/lead',
    right: 'events',
    summary: 'Makes this node the leader of its role. The newest claim wins.',
    gives: { [JSON_TYPE]: ref('Lead') },
    handle: async ({ api }) => json(await api.lead()),
  },
  {
    method: 'GET',
    path: '/v1/names',
    right: 'read',
    summary: 'Where the names of roles lead from this node, as its children see them.',
    gives: { [JSON_TYPE]: ref('Names') },
    handle: ({ api }) => json({ names: api.names() }),
  },
]
