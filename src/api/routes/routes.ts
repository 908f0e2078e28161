import type { JsonSchema } from '../schema/components.ts'
import type { ApiMetrics } from '../server/metrics.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'
import type { createRouter } from '../server/router.ts'
import { catalogRoutes } from './catalog.ts'
import { eventRoutes } from './events.ts'
import { handlersRoute } from './handlers.ts'
import { healthRoutes } from './health.ts'
import { historyRoutes } from './history.ts'
import { hostRoutes } from './hosts.ts'
import { keysRoutes } from './keys.ts'
import { metricsRoute } from './metrics.ts'
import { nodeRoutes } from './node.ts'
import { channelsRoute, nodesRoute } from './peers.ts'
import { projectRoutes } from './projects.ts'
import { recordRoutes } from './records.ts'
import { streamRoute } from './stream.ts'

/** All routes, once: requests, the metrics' labels and the OpenAPI description come from here. */
export const createRoutes = ({
  metrics,
  description,
  find,
}: {
  metrics: ApiMetrics
  description: () => JsonSchema
  /** Finds one of these routes. */
  find: () => ReturnType<typeof createRouter>
}): readonly Route[] => [
  ...catalogRoutes,
  ...nodeRoutes,
  ...eventRoutes,
  ...projectRoutes,
  ...hostRoutes,
  ...historyRoutes,
  ...recordRoutes,
  streamRoute,
  handlersRoute,
  channelsRoute,
  nodesRoute(find),
  ...keysRoutes,
  ...healthRoutes,
  metricsRoute(metrics),
  {
    method: 'GET',
    path: '/v1/openapi.json',
    right: 'read',
    summary: 'This description.',
    gives: { [JSON_TYPE]: { type: 'object' } },
    handle: () => json(description()),
  },
]
