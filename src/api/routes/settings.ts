import type { ApiBody } from '../schema/components.ts'
import { HostSettingsBodySchema } from '../schema/requests.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json, routeWithBody } from '../server/route.ts'

const NO_HOST = { 404: 'This node runs no services.' }

/** The settings include the token of the published API, so only the control socket may read them. */
export const settingsRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/settings',
    right: 'run',
    summary: "The settings that all hosts' nodes share, and whether each host has applied them.",
    produces: { [JSON_TYPE]: 'HostSettings' },
    statuses: NO_HOST,
    handle: async (request) =>
      json<ApiBody<'HostSettings'>>(await requireProjects(request).settings()),
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/settings',
    right: 'run',
    summary:
      'Changes those settings. The agent of each host restarts to apply them, except those of ingress.',
    body: { schema: HostSettingsBodySchema },
    statuses: { ...NO_HOST, 204: 'The hosts are applying the change.' },
    handle: async (request, { settings }) => {
      await requireProjects(request).updateSettings(settings)
      return { status: 204 }
    },
  }),
]
