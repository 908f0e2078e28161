import { toReplicaInfos } from '../../cluster/catalog/replicas/replica-info.ts'
import type { ApiBody } from '../schema/components.ts'
import { HttpError } from '../server/http-error.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'
import { longPoll, WATCH_PARAMS } from '../server/watch/long-poll.ts'
import { cacheRendering } from '../server/watch/render-cache.ts'

/** Must be shorter than the time that other nodes wait for a response. */
const LISTING_POLL_MS = 20_000
const NAME_PATTERN = /^[\w.-]{1,128}$/

const renderAll = cacheRendering<ApiBody<'CatalogReplicas'>, 'replicas'>((snapshot, index) => ({
  index,
  stale: snapshot.stale,
  ...toReplicaInfos(snapshot),
}))

const renderListing = cacheRendering<object, 'replicas'>(
  ({ hosts, services, replicas }, index) => ({
    index,
    listing: { hosts, services, replicas },
  }),
)

export const replicaRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/replicas',
    right: 'read',
    summary: 'The Compose services of the cluster and their replicas, on any node.',
    query: {
      project: { pattern: NAME_PATTERN, description: 'Only those of this project.' },
      service: { pattern: NAME_PATTERN, description: 'Only those of services with this name.' },
      ...WATCH_PARAMS,
    },
    produces: { [JSON_TYPE]: 'CatalogReplicas' },
    handle: (request) =>
      longPoll<ApiBody<'CatalogReplicas'>>(request, 'replicas', (index) => {
        const snapshot = request.api.replicas.snapshot()
        const { project, service } = request.query
        if (project === undefined && service === undefined) return renderAll(snapshot, index)
        const matches = (item: { project: string }, name: string): boolean =>
          item.project === (project ?? item.project) && name === (service ?? name)
        const { services, replicas } = toReplicaInfos(snapshot)
        return {
          index,
          stale: snapshot.stale,
          services: services.filter((item) => matches(item, item.name)),
          replicas: replicas.filter((item) => matches(item, item.service)),
        }
      }),
  },
  {
    method: 'GET',
    path: '/v1/listing',
    right: 'run',
    isNeededByPeers: true,
    summary: 'For other nodes: the hosts, services and replicas. Waits for up to 20 s.',
    query: {
      since: { pattern: /^[\w.]{1,64}$/, description: 'The `index` of the previous response.' },
    },
    produces: { [JSON_TYPE]: { type: 'object' } },
    statuses: { 503: 'This node has no current listing, or too many nodes are waiting for it.' },
    handle: async ({ api, tracker, limiter, query: { since }, signal }) => {
      if (since !== undefined) {
        limiter.acquire('listing', signal)
        await tracker.waitForNewIndex('replicas', since, LISTING_POLL_MS, signal)
      }
      const snapshot = api.replicas.snapshot()
      if (snapshot.version === 0 || snapshot.stale)
        throw new HttpError('not-known', 'the services are not known yet', { retryable: true })
      const index = tracker.index('replicas')
      return index === since
        ? json({ index })
        : { type: JSON_TYPE, body: renderListing(snapshot, index) }
    },
  },
  {
    method: 'GET',
    path: '/v1/details',
    right: 'run',
    isNeededByPeers: true,
    summary: "For other nodes: the labels and proxied ports of this node's children.",
    produces: { [JSON_TYPE]: { type: 'object' } },
    statuses: { 503: 'This node has not observed its children yet.' },
    handle: async ({ api }) => {
      const details = api.roleDetails.own()
      if (details) return json(details)
      throw new HttpError('not-known', 'the children are not known yet', { retryable: true })
    },
  },
]
