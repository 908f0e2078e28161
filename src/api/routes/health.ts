import type { ApiBody } from '../schema/components.ts'
import type { NodeApi } from '../server/node-api.ts'
import { createProblem, problemResponse } from '../server/problem.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'

const okResponse = () => json<ApiBody<'Health'>>({ status: 'ok' })

/** Empty if the node is ready. */
const findNotReadyReasons = (api: NodeApi): string[] => {
  const { phase, service_ip, children } = api.node.status()
  const notRunning = children.filter(({ state }) => state !== 'running' && state !== 'done')
  const notHealthy = children.filter(
    ({ state, health }) => state === 'running' && health && health.status !== 'healthy',
  )
  const isHidden = service_ip === undefined
  return [
    ...(phase === 'up' ? [] : [`the node is ${phase}`]),
    ...(phase === 'up' && api.catalog.snapshot().stale ? ['serf does not answer'] : []),
    ...(notRunning.length > 0 ? [`not running: ${joinNames(notRunning)}`] : []),
    ...(isHidden && notHealthy.length > 0 ? [`not healthy: ${joinNames(notHealthy)}`] : []),
    ...(isHidden && notRunning.length + notHealthy.length === 0 ? ['its service is hidden'] : []),
  ]
}

const joinNames = (children: readonly { name: string }[]): string =>
  children.map(({ name }) => name).join(', ')

export const healthRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/healthz',
    right: 'read',
    isNeededByPeers: true,
    summary: 'Whether the agent responds.',
    produces: { [JSON_TYPE]: 'Health' },
    handle: okResponse,
  },
  {
    method: 'GET',
    path: '/readyz',
    right: 'read',
    summary: 'Whether the node is in its cluster and its service is advertised.',
    produces: { [JSON_TYPE]: 'Health' },
    statuses: { 503: 'The node is not ready. `detail` gives the reason.' },
    handle: ({ api }) => {
      const reasons = findNotReadyReasons(api)
      if (reasons.length === 0) return okResponse()
      return problemResponse(createProblem(503, 'Not ready', 'not-ready', reasons.join('; ')))
    },
  },
]
