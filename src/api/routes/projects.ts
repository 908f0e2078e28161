import { ref } from '../schema/components.ts'
import { fieldsOf, neededText, textField } from '../server/body.ts'
import { type ProjectsApi, requireProjects } from '../server/projects-api.ts'
import {
  JSON_TYPE,
  NDJSON_TYPE,
  type Route,
  type RouteRequest,
  type RouteResponse,
} from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const PROJECT = '/v1/projects/{project}'
/** Files of configs and secrets come along. */
const LIMIT = 16 * 1024 * 1024

/** Nothing more happens by itself. */
const OVER: ReadonlySet<string> = new Set(['ready', 'stopped', 'failed'])

/** A line whenever something about the project changes, until nothing more is to be expected. */
async function* followed(call: RouteRequest, project: string): AsyncGenerator<string> {
  const projects = requireProjects(call)
  const ended = new AbortController()
  const signal = AbortSignal.any([call.signal, ended.signal])
  const changes = projects.changes(signal)[Symbol.asyncIterator]()
  const line = (): { text: string; isOver: boolean } => {
    const services = projects.list().filter((one) => one.project === project)
    const isOver = services.every(({ state }) => OVER.has(state))
    return { text: `${JSON.stringify({ services, over: isOver })}\n`, isOver }
  }
  try {
    for (let now = line(), sent = ''; ; now = line()) {
      if (now.text !== sent) yield now.text
      sent = now.text
      if (now.isOver || (await changes.next()).done) return
    }
  } finally {
    ended.abort()
  }
}

const acting = (
  verb: string,
  {
    summary,
    takes,
    query,
    act,
  }: Pick<Route, 'summary' | 'takes' | 'query'> & {
    act(projects: ProjectsApi, project: string, call: RouteRequest): Promise<void>
  },
): Route => ({
  method: 'POST',
  path: `${PROJECT}/${verb}`,
  right: 'run',
  summary,
  ...(query && { query }),
  ...(takes && { takes, bodyLimit: LIMIT }),
  gives: { [NDJSON_TYPE]: ref('ProjectState') },
  also: { 404: 'This node runs no services.' },
  handle: async (call): Promise<RouteResponse> => {
    const { project = '' } = call.params
    await act(requireProjects(call), project, call)
    return { type: NDJSON_TYPE, body: followed(call, project) }
  },
})

export const projectRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/projects',
    right: 'read',
    summary: 'The services of Compose files on all hosts; empty if this node takes none.',
    gives: { [JSON_TYPE]: ref('Projects') },
    query: WATCH_PARAMS,
    handle: (call) => {
      const { projects, node } = call.api
      return longPollValue(call, projects ?? node, () => ({ services: projects?.list() ?? [] }))
    },
  },
  acting('up', {
    summary:
      'Runs services. A line follows whenever something changes, the last one when all are ready or have failed.',
    takes: ref('ProjectUp'),
    act: async (projects, project, { body }) => {
      await projects.up(project, fieldsOf(body, ['services'])['services'])
    },
  }),
  acting('scale', {
    summary: 'Changes how many replicas services have.',
    takes: ref('ProjectScale'),
    act: async (projects, project, { body }) => {
      await projects.scale(project, fieldsOf(body, ['replicas'])['replicas'])
    },
  }),
  acting('rollback', {
    summary: 'Takes a service back to the version that ran well before.',
    takes: ref('ProjectRollback'),
    act: (projects, project, { body }) => {
      const fields = fieldsOf(body, ['service', 'version'])
      return projects.rollback(project, neededText(fields, 'service'), textField(fields, 'version'))
    },
  }),
  acting('down', {
    summary: 'Ends and removes all containers of a project.',
    query: {
      only: { pattern: /^[\w.,-]+$/, meaning: 'Only these services, with commas between them.' },
    },
    act: (projects, project, { query }) => projects.down(project, query['only']?.split(',')),
  }),
]
