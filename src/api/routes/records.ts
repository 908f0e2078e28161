import type { ApiBody } from '../schema/components.ts'
import { KvPutBodySchema } from '../schema/requests.ts'
import { HttpError } from '../server/http-error.ts'
import { type ApiRoute, JSON_TYPE, json, routeWithBody } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS, waitForChange } from '../server/watch/long-poll.ts'

/** Must be shorter than the time that other nodes wait for a response. */
const TABLE_POLL_MS = 20_000
/** JSON escapes can take six bytes for each byte of a 64 KiB value. */
const MAX_KV_BODY_BYTES = 400 * 1024
const KEY_PATTERN = /^[\w./:@-]{0,256}$/

export const recordRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/kv',
    right: 'read',
    summary: 'Keys and values of the store that all nodes share.',
    query: {
      ...WATCH_PARAMS,
      key: {
        pattern: KEY_PATTERN,
        description: 'Only this key: up to 256 letters, digits and _ . / : @ -',
      },
      prefix: { pattern: KEY_PATTERN, description: 'Only keys that start with this.' },
    },
    produces: { [JSON_TYPE]: 'Kv' },
    handle: (request) => {
      const { kv } = request.api
      const { key, prefix = key } = request.query
      return longPollValue<ApiBody<'Kv'>>(request, kv, () => ({
        items: kv.list(prefix).filter((item) => key === undefined || item.key === key),
      }))
    },
  },
  routeWithBody({
    method: 'POST',
    path: '/v1/kv',
    right: 'events',
    summary: 'Sets or removes a key. The last writer wins.',
    body: { schema: KvPutBodySchema, maxBytes: MAX_KV_BODY_BYTES, payloadFields: ['value'] },
    statuses: { 204: 'The change is saved on this node and is being replicated to the others.' },
    handle: async ({ api }, { key, value }) => {
      await api.kv.put(key, value)
      return { status: 204 }
    },
  }),
  {
    method: 'GET',
    path: '/v1/records/{table}',
    // Service records contain passwords.
    right: 'run',
    isNeededByPeers: true,
    summary: 'For other nodes: the changes to a replicated table. Waits for up to 20 s.',
    query: {
      since: { pattern: /^[\w.]{1,64}$/, description: 'The `index` of the previous response.' },
    },
    produces: { [JSON_TYPE]: { type: 'object' } },
    statuses: { 404: 'This node has no such table.' },
    handle: async ({ api, params, query: { since }, peer, signal }) => {
      const table = api.table(params['table'] ?? '', peer)
      if (!table) throw new HttpError('no-route', 'this node has no such table')
      await waitForChange(table, () => table.index() !== since, TABLE_POLL_MS, signal)
      return json(table.since(since))
    },
  },
]
