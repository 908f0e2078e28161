import { ref } from '../schema/components.ts'
import { JSON_TYPE, json, type Route } from '../server/route.ts'

export const keysRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/keys',
    right: 'read',
    isForGossip: true,
    summary: 'The epochs of the gossip keys that this node has, without the keys.',
    gives: { [JSON_TYPE]: ref('Keys') },
    also: { 409: 'Gossip is not encrypted, so there is no key.' },
    handle: ({ api }) => json(api.trust.keys()),
  },
  {
    method: 'POST',
    path: '/v1/keys/rotate',
    right: 'control',
    summary: 'Replaces the gossip key in the whole cluster.',
    gives: { [JSON_TYPE]: ref('Keys') },
    also: {
      409: 'There is no key, or there are too many keys already.',
      503: 'Some members do not have the new key yet. The change continues by itself.',
    },
    handle: async ({ api, signal }) => json(await api.trust.rotate(signal)),
  },
]
