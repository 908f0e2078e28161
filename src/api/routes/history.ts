import { ref } from '../schema/components.ts'
import { requireProjects } from '../server/projects-api.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS } from '../server/watch/long-poll.ts'

export const historyRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/moments',
    right: 'read',
    summary: 'The last changes of hosts, services and replicas, as this host saw them.',
    query: WATCH_PARAMS,
    gives: { [JSON_TYPE]: ref('Moments') },
    also: { 404: 'This node runs no services.' },
    handle: (call) => {
      const projects = requireProjects(call)
      return longPollValue(call, projects, () => ({ moments: projects.moments() }))
    },
  },
  {
    method: 'GET',
    path: '/v1/usage',
    right: 'read',
    summary: 'Processor, memory and connections of this node and its containers in the last hour.',
    gives: { [JSON_TYPE]: ref('Usage') },
    handle: async ({ api }) => json({ usage: await api.usage() }),
  },
]
