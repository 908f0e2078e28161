import { ref } from '../schema/components.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'

export const handlersRoute: Route = {
  method: 'GET',
  path: '/v1/handlers',
  right: 'read',
  summary: 'The handlers of this node, with their runs, failures, queues and durations.',
  gives: { [JSON_TYPE]: ref('Handlers') },
  handle: ({ api }) => json({ handlers: api.handlers() }),
}
