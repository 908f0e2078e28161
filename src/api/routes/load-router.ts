import type { ApiMetrics } from '../server/metrics.ts'
import { createRouter, type Router } from '../server/router.ts'
import { healthRoutes } from './health.ts'

/** Resolves to a router that knows the path, if any route has it. */
export type RouterLoader = (path: string) => Router | Promise<Router>

/** An idle node gets only the probes of its peers, so all other routes load at their first use. */
export const createRouterLoader = (metrics: ApiMetrics): RouterLoader => {
  const health = createRouter(healthRoutes)
  let all: Promise<Router> | undefined
  return (path) => {
    if (healthRoutes.some((route) => route.path === path)) return health
    all ??= import('./routes.ts').then(({ createApiRouter }) => createApiRouter(metrics))
    return all
  }
}
