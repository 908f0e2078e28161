import type { ApiBody } from '../schema/components.ts'
import {
  ProjectFilesBodySchema,
  ProjectPlaceBodySchema,
  ProjectPreviewBodySchema,
  ProjectReplicasBodySchema,
  ProjectReserveBodySchema,
  ProjectRevertBodySchema,
  ProjectRollbackBodySchema,
  ProjectScaleBodySchema,
  ProjectUpBodySchema,
} from '../schema/requests.ts'
import { type ProjectsApi, requireProjects } from '../server/projects-api.ts'
import {
  type ApiRoute,
  JSON_TYPE,
  json,
  NDJSON_TYPE,
  type RouteRequest,
  type RouteResponse,
  routeWithBody,
  toJsonLine,
} from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

/** Service specs include the files of configs and secrets. */
const MAX_BODY_BYTES = 16 * 1024 * 1024

/** A service leaves these states only through a new action or failure. */
const SETTLED_STATES: ReadonlySet<string> = new Set(['ready', 'stopped', 'failed'])

/** What an action adds to each line of its progress. */
type ActionResult = Pick<ApiBody<'ProjectState'>, 'released'>

/** Yields a line for each change of the project, until all its services have settled. */
async function* streamProgress(
  projects: ProjectsApi,
  project: string,
  result: ActionResult,
  signal: AbortSignal,
): AsyncGenerator<string> {
  const finished = new AbortController()
  const feed = projects.changes(AbortSignal.any([signal, finished.signal]))
  const changes = feed[Symbol.asyncIterator]()
  try {
    for (let previousLine = ''; ; ) {
      const services = projects.list().filter((service) => service.project === project)
      const isSettled = services.every(({ state }) => SETTLED_STATES.has(state))
      const line = toJsonLine<ApiBody<'ProjectState'>>({ services, over: isSettled, ...result })
      if (line !== previousLine) yield line
      previousLine = line
      if (isSettled || (await changes.next()).done) return
    }
  } finally {
    finished.abort()
  }
}

/** Runs an action on the project in the path and responds with its progress. */
const runAction = async (
  request: RouteRequest,
  action: (projects: ProjectsApi, project: string) => Promise<ActionResult> | Promise<void>,
): Promise<RouteResponse> => {
  const projects = requireProjects(request)
  const { project = '' } = request.params
  const result = (await action(projects, project)) ?? {}
  return { type: NDJSON_TYPE, body: streamProgress(projects, project, result, request.signal) }
}

const describeAction = (action: string, summary: string): Omit<ApiRoute, 'body' | 'handle'> => ({
  method: 'POST',
  path: `/v1/projects/{project}/${action}`,
  right: 'run',
  summary,
  produces: { [NDJSON_TYPE]: 'ProjectState' },
  statuses: { 404: 'This node runs no services.' },
})

export const projectRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/projects',
    right: 'read',
    summary: 'The Compose services on all hosts; empty if this node runs no services.',
    produces: { [JSON_TYPE]: 'Projects' },
    query: WATCH_PARAMS,
    handle: (request) => {
      const { projects, node } = request.api
      return longPollValue<ApiBody<'Projects'>>(request, projects ?? node, () => ({
        services: projects?.list() ?? [],
      }))
    },
  },
  routeWithBody({
    ...describeAction(
      'up',
      'Runs services. Sends a line for each change, and a last one when all are ready or have failed.',
    ),
    body: { schema: ProjectUpBodySchema, maxBytes: MAX_BODY_BYTES, payloadFields: ['services'] },
    handle: (request, { services, ...options }) =>
      runAction(request, async (projects, project) => ({
        released: await projects.up(project, services, options),
      })),
  }),
  routeWithBody({
    ...describeAction(
      'preview',
      'Says what `up` would do, or why it would refuse. Changes nothing.',
    ),
    produces: { [JSON_TYPE]: 'UpPreview' },
    body: {
      schema: ProjectPreviewBodySchema,
      maxBytes: MAX_BODY_BYTES,
      payloadFields: ['services', 'replicas'],
    },
    handle: async (request, body) =>
      json(await requireProjects(request).preview(request.params['project'] ?? '', body)),
  }),
  routeWithBody({
    ...describeAction('place', 'Chooses the host for a one-off container of a service.'),
    produces: { [JSON_TYPE]: 'OneOffHost' },
    body: { schema: ProjectPlaceBodySchema, maxBytes: MAX_BODY_BYTES, payloadFields: ['spec'] },
    handle: async (request, body) =>
      json(await requireProjects(request).place(request.params['project'] ?? '', body)),
  }),
  routeWithBody({
    ...describeAction(
      'reserve',
      'Prepares the networks of a one-off container on this host, and reserves its addresses for a minute.',
    ),
    produces: { [JSON_TYPE]: 'OneOffReservation' },
    body: { schema: ProjectReserveBodySchema, maxBytes: MAX_BODY_BYTES, payloadFields: ['spec'] },
    handle: async (request, body) =>
      json(await requireProjects(request).reserve(request.params['project'] ?? '', body)),
  }),
  routeWithBody({
    ...describeAction('scale', 'Changes the number of replicas of services.'),
    body: { schema: ProjectScaleBodySchema, maxBytes: MAX_BODY_BYTES, payloadFields: ['replicas'] },
    handle: (request, { replicas }) =>
      runAction(request, (projects, project) => projects.scale(project, replicas)),
  }),
  routeWithBody({
    ...describeAction(
      'rollback',
      'Rolls a service back to its previous stable version, or to a release.',
    ),
    body: { schema: ProjectRollbackBodySchema, maxBytes: MAX_BODY_BYTES },
    handle: (request, body) =>
      runAction(request, (projects, project) => projects.rollback(project, body)),
  }),
  routeWithBody({
    ...describeAction('revert', 'Rolls back several services together, or refuses all of them.'),
    body: { schema: ProjectRevertBodySchema, maxBytes: MAX_BODY_BYTES },
    handle: (request, body) =>
      runAction(request, (projects, project) => projects.revert(project, body)),
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/projects/{project}/replicas',
    right: 'run',
    summary: 'Stops, starts or restarts replicas of this host, or removes stopped ones.',
    body: { schema: ProjectReplicasBodySchema },
    statuses: {
      204: 'The host has saved the change. After `shutdown` or `restart`, the container has stopped or restarted.',
      404: 'This node runs no services, or there is no such replica.',
      409: 'A replica is not on this host, its `pre_stop` has failed, or one to remove is not stopped.',
    },
    handle: async (request, body) => {
      await requireProjects(request).controlReplicas(request.params['project'] ?? '', body)
      return { status: 204 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/projects/{project}/files',
    right: 'run',
    summary: 'Replaces the content of configs and secrets, for the next start of each replica.',
    body: { schema: ProjectFilesBodySchema, maxBytes: MAX_BODY_BYTES },
    produces: { [JSON_TYPE]: 'ServiceFiles' },
    statuses: { 404: 'This node runs no services, or there is no such service.' },
    handle: async (request, body) =>
      json(await requireProjects(request).refreshFiles(request.params['project'] ?? '', body)),
  }),
  {
    ...describeAction('down', 'Stops and removes all containers of a project.'),
    query: {
      only: { pattern: /^[\w.,-]+$/, description: 'Only these services, separated by commas.' },
    },
    handle: (request) =>
      runAction(request, (projects, project) =>
        projects.down(project, request.query['only']?.split(',')),
      ),
  },
]
