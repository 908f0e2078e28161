import type { ApiMetrics } from '../server/metrics.ts'
import type { Route } from '../server/route.ts'

export const metricsRoute = (metrics: ApiMetrics): Route => ({
  method: 'GET',
  path: '/metrics',
  right: 'read',
  summary: 'The metrics of this node for Prometheus.',
  gives: { 'text/plain': { type: 'string' } },
  handle: async () => ({ type: metrics.type, body: await metrics.text() }),
})
