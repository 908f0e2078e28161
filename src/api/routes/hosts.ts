import { ref } from '../schema/components.ts'
import { fieldsOf } from '../server/body.ts'
import { requireProjects } from '../server/projects-api.ts'
import { JSON_TYPE, type Route } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

const NO_HOST = { 404: 'This node runs no services, or there is no such host.' }

export const hostRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/hosts',
    right: 'read',
    summary: 'The hosts that share the services, and which replica runs where and why.',
    query: {
      ...WATCH_PARAMS,
      without: {
        pattern: /^[\w.,-]{1,1000}$/,
        meaning: 'Hosts, with commas between them: the answer is what would be if they were dead.',
      },
      drained: {
        pattern: /^[\w.-]{1,255}$/,
        meaning: 'A host: the answer is what would be if it were drained.',
      },
      scale: {
        pattern: /^[\w.-]+\/[\w.-]+=(\d{1,3}|1000)$/,
        meaning:
          '`PROJECT/SERVICE=NUMBER`, up to 1000: the answer is what would be with so many replicas.',
      },
    },
    gives: { [JSON_TYPE]: ref('Hosts') },
    also: NO_HOST,
    handle: (call) => {
      const projects = requireProjects(call)
      const { without, drained, scale } = call.query
      const [service, count] = scale?.split('=') ?? []
      return longPollValue(call, projects, () =>
        projects.hosts({
          dead: without?.split(','),
          drained,
          scale: service ? [service, Number(count)] : undefined,
        }),
      )
    },
  },
  {
    method: 'POST',
    path: '/v1/hosts/{host}',
    right: 'run',
    summary: 'Drains a host or uses it again, sets its labels, or forgets one that is gone.',
    takes: ref('HostOrder'),
    gives: {},
    also: { 204: 'The hosts are applying the change.', ...NO_HOST },
    handle: async (call) => {
      await requireProjects(call).order(
        call.params['host'] ?? '',
        fieldsOf(call.body, ['drained', 'labels', 'forget']),
      )
      return { status: 204 }
    },
  },
  {
    method: 'POST',
    path: '/v1/rebalance',
    right: 'run',
    summary: 'Spreads the replicas evenly over the hosts.',
    gives: {},
    also: { 204: 'The hosts are applying the change.' },
    handle: async (call) => {
      await requireProjects(call).rebalance()
      return { status: 204 }
    },
  },
]
