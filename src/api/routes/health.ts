import { ref } from '../schema/components.ts'
import { JSON_TYPE, json, PROBLEM_TYPE, type Route, type RouteRequest } from '../server/route.ts'

/** Why the node is not ready; empty when it is. */
const reasons = ({ api }: RouteRequest): string[] => {
  const { phase, service_ip, children } = api.node.status()
  const running = children.filter(({ state }) => state === 'running')
  const down = children.filter((one) => !running.includes(one) && one.state !== 'done')
  const ill = running.filter(({ health }) => health !== undefined && health.status !== 'healthy')
  const isHidden = service_ip === undefined
  return [
    ...(phase === 'up' ? [] : [`the node is ${phase}`]),
    ...(phase === 'up' && api.catalog.snapshot().stale ? ['serf does not answer'] : []),
    ...(down.length > 0 ? [`not running: ${namesOf(down)}`] : []),
    ...(isHidden && ill.length > 0 ? [`not healthy: ${namesOf(ill)}`] : []),
    ...(isHidden && down.length + ill.length === 0 ? ['its service is hidden'] : []),
  ]
}

const namesOf = (children: readonly { name: string }[]): string =>
  children.map(({ name }) => name).join(', ')

export const healthRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/healthz',
    right: 'read',
    isForGossip: true,
    summary: 'Whether the agent answers.',
    gives: { [JSON_TYPE]: ref('Health') },
    handle: () => json({ status: 'ok' }),
  },
  {
    method: 'GET',
    path: '/readyz',
    right: 'read',
    summary: 'Whether the node is in its cluster and its service is advertised.',
    gives: { [JSON_TYPE]: ref('Health') },
    also: { 503: 'The node is not ready. `detail` gives the reason.' },
    handle: (call) => {
      const why = reasons(call)
      if (why.length === 0) return json({ status: 'ok' })
      const problem = {
        type: 'urn:serfnode:problem:not-ready',
        title: 'Not ready',
        status: 503,
        detail: why.join('; '),
        code: 'not-ready',
      }
      return { ...json(problem), status: 503, type: PROBLEM_TYPE }
    },
  },
]
