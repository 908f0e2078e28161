import { ref } from '../schema/components.ts'
import { fieldsOf, neededText } from '../server/body.ts'
import { HttpError } from '../server/http-error.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'
import { longPollValue, WATCH_PARAMS, waitForChange } from '../server/watch/long-poll.ts'

/** Shorter than other nodes wait for an answer. */
const NEWS_MS = 20_000
const KEY = /^[\w./:@-]{0,256}$/

export const recordRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/kv',
    right: 'read',
    summary: 'Keys and values of the store that all nodes share.',
    query: {
      ...WATCH_PARAMS,
      key: { pattern: KEY, meaning: 'Only this key: up to 256 letters, digits and _ . / : @ -' },
      prefix: { pattern: KEY, meaning: 'Only keys that begin with this.' },
    },
    gives: { [JSON_TYPE]: ref('Kv') },
    handle: (call) => {
      const { key, prefix = key } = call.query
      return longPollValue(call, call.api.kv, () => ({
        items: call.api.kv.list(prefix).filter((one) => key === undefined || one.key === key),
      }))
    },
  },
  {
    method: 'POST',
    path: '/v1/kv',
    right: 'events',
    summary: 'Sets or removes a key. The last writer wins.',
    takes: ref('KvPut'),
    // JSON may take six bytes for one.
    bodyLimit: 400 * 1024,
    gives: {},
    also: { 204: 'It is on the disk of this node, and on its way to the others.' },
    handle: async ({ api, body }) => {
      const fields = fieldsOf(body, ['key', 'value'])
      await api.kv.put(neededText(fields, 'key'), fields['value'])
      return { status: 204 }
    },
  },
  {
    method: 'GET',
    path: '/v1/records/{table}',
    // The records of services have their passwords.
    right: 'run',
    isForGossip: true,
    summary: 'For other nodes: what has changed in a table. Waits for up to 20 s.',
    query: { since: { pattern: /^[\w.]{1,64}$/, meaning: 'The `index` of the answer before.' } },
    gives: { [JSON_TYPE]: { type: 'object' } },
    also: { 404: 'This node has no such table.' },
    handle: async ({ api, params, query: { since }, signal }) => {
      const table = api.table(params['table'] ?? '')
      if (!table) throw new HttpError('no-route', 'this node has no such table')
      await waitForChange(table, () => table.index() !== since, NEWS_MS, signal)
      return json(table.since(since))
    },
  },
]
