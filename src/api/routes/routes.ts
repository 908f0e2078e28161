import type { ApiMetrics } from '../server/metrics.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'
import { createRouter, type Router } from '../server/router.ts'
import { archiveRoutes } from './archives.ts'
import { catalogRoutes } from './catalog.ts'
import { custodyRoutes } from './custody.ts'
import { eventRoutes } from './events.ts'
import { healthRoutes } from './health.ts'
import { historyRoutes } from './history.ts'
import { hostRoutes } from './hosts.ts'
import { imageRoutes } from './images.ts'
import { keyRoutes } from './keys.ts'
import { nodeRoutes } from './node.ts'
import { channelsRoute, forwardRoute } from './peers.ts'
import { policyRoutes } from './policies.ts'
import { previousLogRoutes } from './previous-logs.ts'
import { projectRoutes } from './projects.ts'
import { recordRoutes } from './records.ts'
import { replicaRoutes } from './replicas.ts'
import { settingsRoutes } from './settings.ts'
import { streamRoute } from './stream.ts'

/** The router over all routes of the API. */
export const createApiRouter = (metrics: ApiMetrics): Router => {
  const routes: readonly ApiRoute[] = [
    ...catalogRoutes,
    ...replicaRoutes,
    ...nodeRoutes,
    ...eventRoutes,
    ...projectRoutes,
    ...hostRoutes,
    ...settingsRoutes,
    ...policyRoutes,
    ...custodyRoutes,
    ...archiveRoutes,
    ...imageRoutes,
    ...historyRoutes,
    ...previousLogRoutes,
    ...recordRoutes,
    streamRoute,
    channelsRoute,
    forwardRoute((method, path) => router(method, path)),
    ...keyRoutes,
    ...healthRoutes,
    {
      method: 'GET',
      path: '/metrics',
      right: 'read',
      summary: 'The metrics of this node for Prometheus.',
      produces: { 'text/plain': { type: 'string' } },
      handle: async () => ({ type: metrics.contentType, body: await metrics.render() }),
    },
    {
      method: 'GET',
      path: '/v1/openapi.json',
      right: 'read',
      summary: 'This document.',
      produces: { [JSON_TYPE]: { type: 'object' } },
      handle: async ({ api }) => {
        // Loaded on demand, so that an idle agent does not hold the schemas in memory.
        const { buildOpenApiDocument } = await import('../server/openapi.ts')
        return json(buildOpenApiDocument(routes, api.node.status().version))
      },
    },
  ]
  const router = createRouter(routes)
  return router
}
