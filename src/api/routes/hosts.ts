import type { ApiBody } from '../schema/components.ts'
import { HostUpdateBodySchema, VolumesForgetBodySchema } from '../schema/requests.ts'
import { RisksReportedSchema } from '../schema/risks.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, routeWithBody } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const NO_HOST = { 404: 'This node runs no services, or there is no such host.' }
const APPLYING = { 204: 'The hosts are applying the change.' }
const MAX_VOLUME_LIST_BYTES = 1024 * 1024

export const hostRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/hosts',
    right: 'read',
    summary: 'The hosts that run services, and which replica runs where and why.',
    query: {
      ...WATCH_PARAMS,
      without: {
        pattern: /^[\w.,-]{1,1000}$/,
        description: 'Simulates the failure of these hosts, separated by commas.',
      },
      drained: { pattern: /^[\w.-]{1,255}$/, description: 'Simulates draining this host.' },
      scale: {
        pattern: /^[\w.-]+\/[\w.-]+=(\d{1,3}|1000)$/,
        description: 'Simulates scaling a service: `PROJECT/SERVICE=NUMBER`, up to 1000.',
      },
    },
    produces: { [JSON_TYPE]: 'Hosts' },
    statuses: NO_HOST,
    handle: (request) => {
      const projects = requireProjects(request)
      const { without, drained, scale } = request.query
      const [service, count] = scale?.split('=') ?? []
      return longPollValue<ApiBody<'Hosts'>>(request, projects, () =>
        projects.hosts({
          dead: without?.split(','),
          drained,
          scale: service ? [service, Number(count)] : undefined,
        }),
      )
    },
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/hosts/{host}',
    right: 'run',
    summary: 'Drains or undrains a host, sets its labels, or forgets a host that is down.',
    body: {
      schema: HostUpdateBodySchema,
      payloadFields: ['drained', 'allow_outage', 'labels', 'forget', 'leaving', 'identity'],
    },
    statuses: { ...APPLYING, ...NO_HOST },
    handle: async (request, update) => {
      await requireProjects(request).updateHost(request.params['host'] ?? '', update)
      return { status: 204 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/volumes/forget',
    right: 'run',
    summary: 'Lets replicas start with empty volumes in place of these, if they are gone.',
    body: { schema: VolumesForgetBodySchema, maxBytes: MAX_VOLUME_LIST_BYTES },
    statuses: APPLYING,
    handle: async (request, { volumes }) => {
      await requireProjects(request).forgetVolumes(volumes)
      return { status: 204 }
    },
  }),
  {
    method: 'GET',
    path: '/v1/risks',
    right: 'read',
    summary: "The services that one host's death would stop, and why.",
    query: WATCH_PARAMS,
    produces: { [JSON_TYPE]: 'Risks' },
    statuses: { 404: 'This node runs no services.' },
    handle: (request) => {
      const projects = requireProjects(request)
      return longPollValue<ApiBody<'Risks'>>(request, projects, () => projects.risks())
    },
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/risks/reported',
    right: 'run',
    summary: 'Records which risks a command has shown, so that the next does not repeat them.',
    body: { schema: RisksReportedSchema },
    statuses: { 204: 'It is recorded.' },
    handle: async (request, { digest }) => {
      await requireProjects(request).markRisksReported(digest)
      return { status: 204 }
    },
  }),
  {
    method: 'POST',
    path: '/v1/rebalance',
    right: 'run',
    summary: 'Spreads the replicas evenly over the hosts.',
    statuses: APPLYING,
    handle: async (request) => {
      await requireProjects(request).rebalance()
      return { status: 204 }
    },
  },
]
