import { JSON_TYPE, json, type Route } from '../server/route.ts'

export const keyRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/keys',
    right: 'read',
    isNeededByPeers: true,
    summary: 'The epochs of the gossip keys that this node has, without the keys.',
    produces: { [JSON_TYPE]: 'Keys' },
    statuses: { 409: 'Gossip is not encrypted, so there is no key.' },
    handle: ({ api }) => json(api.trust.keys()),
  },
  {
    method: 'POST',
    path: '/v1/keys/rotate',
    right: 'control',
    summary: 'Replaces the gossip key in the whole cluster.',
    produces: { [JSON_TYPE]: 'Keys' },
    statuses: {
      409: 'There is no key, or there are too many keys already.',
      503: 'Some members do not have the new key yet. The rotation continues in the background.',
    },
    handle: async ({ api, signal }) => json(await api.trust.rotate(signal)),
  },
]
