import { SecretRequestSchema } from '../../cluster/secret/replace/messages.ts'
import { MAX_MESSAGE_BYTES, SECRET_PATH } from '../../cluster/secret/replace/send-request.ts'
import type { ApiBody } from '../schema/components.ts'
import { RejoinBodySchema, ReplaceSecretBodySchema } from '../schema/keys.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json, routeWithBody } from '../server/route.ts'

export const keyRoutes: readonly ApiRoute[] = [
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
    method: 'GET',
    path: '/v1/keys/ingress',
    right: 'read',
    isNeededByPeers: true,
    summary: 'Which keys of ingress are yet to be replaced after the secret was, without the keys.',
    produces: { [JSON_TYPE]: 'IngressKeys' },
    statuses: { 404: 'This node runs no services.' },
    handle: async (request) => json(await requireProjects(request).ingressKeys()),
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
  routeWithBody({
    method: 'POST',
    path: '/v1/keys/replace',
    right: 'run',
    summary: 'Replaces the secret of the cluster, and all keys that are derived from it.',
    body: { schema: ReplaceSecretBodySchema },
    produces: { [JSON_TYPE]: 'ReplacedSecret' },
    statuses: {
      409: 'There is no secret, a member has an older version, or too many members are away.',
      503: 'A live member does not take part. It is safe to repeat the request.',
    },
    handle: async ({ api }, { exclude = [] }) =>
      json<ApiBody<'ReplacedSecret'>>(await api.trust.replaceSecret(exclude)),
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/keys/rejoin',
    right: 'run',
    summary: 'Gives the new secret to a node that was away when it was replaced.',
    body: { schema: RejoinBodySchema },
    statuses: {
      204: 'The node uses the new secret.',
      400: 'The token is invalid.',
      409: 'The token is not newer, or belongs to another cluster.',
      503: 'No member accepts the token.',
    },
    handle: async ({ api }, { token }) => {
      await api.trust.rejoin(token)
      return { status: 204 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: SECRET_PATH,
    // The request and the response may contain a new secret.
    right: 'run',
    isNeededByPeers: true,
    summary: 'For other nodes: a step in replacing the secret.',
    body: { schema: SecretRequestSchema, maxBytes: MAX_MESSAGE_BYTES },
    produces: { [JSON_TYPE]: { type: 'object' } },
    handle: async ({ api }, request) => json(await api.trust.answerSecretRequest(request)),
  }),
]
