// Logs can hold secrets that are long gone from the running containers, so these routes need `run`.
import { PreviousLogsDeleteBodySchema } from '../schema/requests.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, NDJSON_TYPE, routeWithBody, toJsonLine } from '../server/route.ts'

const NAME_PATTERN = /^[\w.-]{1,128}$/
const TIME_PATTERN = /^\d{1,12}(\.\d{1,20})?$/
const NO_HOST = { 404: 'This node runs no services.' }

const toNumber = (text: string | undefined): number | undefined => (text ? Number(text) : undefined)

export const previousLogRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/previous-logs',
    right: 'run',
    summary: 'The logs of the replaced and failed containers of this host, one container a line.',
    query: {
      project: { pattern: NAME_PATTERN, description: 'Only those of this project.' },
      service: { pattern: NAME_PATTERN, description: 'Only those of services with this name.' },
      id: { pattern: NAME_PATTERN, description: 'Only the container with this id.' },
      tail: { pattern: /^\d{1,9}$/, description: 'How many of the last lines of each to show.' },
      since: { pattern: TIME_PATTERN, description: 'Only lines since then, in Unix seconds.' },
      until: { pattern: TIME_PATTERN, description: 'Only lines until then, in Unix seconds.' },
    },
    produces: { [NDJSON_TYPE]: 'PreviousLog' },
    statuses: NO_HOST,
    handle: async (request) => {
      const { tail, since, until, ...names } = request.query
      const range = { tail: toNumber(tail), since: toNumber(since), until: toNumber(until) }
      const source = await requireProjects(request).previousLogs()
      const lines = async function* () {
        for await (const log of source.read({ ...names, ...range })) yield toJsonLine(log)
      }
      return { type: NDJSON_TYPE, body: lines() }
    },
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/previous-logs/delete',
    right: 'run',
    summary:
      'Deletes the logs that this host has saved for a project, or for some of its services.',
    body: { schema: PreviousLogsDeleteBodySchema },
    statuses: { 204: 'Done.', ...NO_HOST },
    handle: async (request, { project, services }) => {
      await (await requireProjects(request).previousLogs()).delete(project, services)
      return { status: 204 }
    },
  }),
]
