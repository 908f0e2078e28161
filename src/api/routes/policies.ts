import type { ApiBody } from '../schema/components.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const NO_HOST = { 404: 'This node runs no services.' }

export const policyRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/alerts',
    right: 'read',
    summary: 'What is wrong in the cluster, and who is told.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Alerts' },
    statuses: NO_HOST,
    handle: (request) => {
      const projects = requireProjects(request)
      return longPollValue<ApiBody<'Alerts'>>(request, projects, projects.alerts)
    },
  },
  {
    method: 'POST',
    path: '/v1/alerts/test',
    right: 'run',
    summary: 'Sends a test message from this host to each receiver.',
    produces: { [JSON_TYPE]: 'AlertTest' },
    statuses: NO_HOST,
    handle: async (request) =>
      json<ApiBody<'AlertTest'>>({ receivers: await requireProjects(request).testAlerts() }),
  },
  {
    method: 'GET',
    path: '/v1/jobs',
    right: 'read',
    summary: 'The scheduled jobs, each with its last ten runs.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Jobs' },
    statuses: NO_HOST,
    handle: (request) => {
      const projects = requireProjects(request)
      return longPollValue<ApiBody<'Jobs'>>(request, projects, async () => ({
        jobs: await projects.jobs(),
      }))
    },
  },
  {
    method: 'POST',
    path: '/v1/jobs/{project}/{service}/run',
    right: 'run',
    summary: 'Runs a scheduled job now, or after the run that is in progress.',
    produces: { [JSON_TYPE]: 'JobRequest' },
    statuses: {
      404: 'This node runs no services, or there is no such job.',
      409: 'The job is suspended, has no host, or waits for a dependency.',
    },
    handle: async (request) => {
      const { project, service } = request.params
      const plannedAt = await requireProjects(request).runJob(`${project}/${service}`)
      return json<ApiBody<'JobRequest'>>({ planned: new Date(plannedAt).toISOString() })
    },
  },
  {
    method: 'GET',
    path: '/v1/load',
    right: 'run',
    isNeededByPeers: true,
    summary: "For other hosts: the CPU time or the connections of this host's autoscaled replicas.",
    produces: { [JSON_TYPE]: { type: 'object' } },
    statuses: NO_HOST,
    handle: async (request) => json(await requireProjects(request).load()),
  },
]
