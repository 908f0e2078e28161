import type { ApiBody } from '../schema/components.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const NAME_PATTERN = /^[\w.-]{1,63}$/

export const historyRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/releases',
    right: 'read',
    summary: 'The last ten releases of each service and deploys of each project, the newest first.',
    query: {
      ...WATCH_PARAMS,
      project: { pattern: NAME_PATTERN, description: 'Only the project with this name.' },
      service: { pattern: NAME_PATTERN, description: 'Only services with this name.' },
    },
    produces: { [JSON_TYPE]: 'Releases' },
    statuses: { 404: 'This node runs no services.' },
    handle: (request) => {
      const projects = requireProjects(request)
      const { project, service } = request.query
      return longPollValue<ApiBody<'Releases'>>(request, projects, async () => ({
        releases: await projects.releases({ project, service }),
        deploys: await projects.deploys(project),
      }))
    },
  },
  {
    method: 'GET',
    path: '/v1/moments',
    right: 'read',
    summary:
      'The timeline of recent changes to hosts, services, replicas and volumes, as this host observed them.',
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Moments' },
    statuses: { 404: 'This node runs no services.' },
    handle: (request) => {
      const projects = requireProjects(request)
      return longPollValue<ApiBody<'Moments'>>(request, projects, () => ({
        moments: projects.timeline(),
      }))
    },
  },
  {
    method: 'GET',
    path: '/v1/usage',
    right: 'read',
    summary: 'CPU, memory and connections of this node and its containers in the last hour.',
    query: {
      only: {
        pattern: /^machine$/,
        description: '`machine` leaves `usage` empty, and sends no request to the engine.',
      },
    },
    produces: { [JSON_TYPE]: 'Usage' },
    handle: async ({ api, query: { only } }) =>
      json<ApiBody<'Usage'>>({
        usage: only ? {} : await api.usage(),
        machine: await api.machineUsage(),
      }),
  },
]
