import { describeError } from '../../lib/errors.ts'
import type { ApiBody } from '../schema/components.ts'
import {
  ImageFetchBodySchema,
  ImageLoginsBodySchema,
  ImageNamesBodySchema,
  ObtainedImagesBodySchema,
} from '../schema/images.ts'
import { HttpError } from '../server/http-error.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, BYTES_TYPE, JSON_TYPE, json, routeWithBody } from '../server/route.ts'

const NO_SERVICES = { 404: 'This node runs no services.' }
const MAX_BODY_BYTES = 1024 * 1024

export const imageRoutes: readonly ApiRoute[] = [
  routeWithBody({
    method: 'POST',
    path: '/v1/images/resolve',
    right: 'run',
    summary: 'The images that `serfnode up` last deployed under these names, from any host.',
    body: { schema: ImageNamesBodySchema, maxBytes: MAX_BODY_BYTES },
    produces: { [JSON_TYPE]: 'DeployedImages' },
    statuses: NO_SERVICES,
    handle: async (request, { names }) => {
      const images = await requireProjects(request).images()
      return json<ApiBody<'DeployedImages'>>(await images.resolve(names))
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/images/obtained',
    right: 'run',
    summary:
      'Names images that a command has built or pulled here, to be removed when no release needs them.',
    body: { schema: ObtainedImagesBodySchema, maxBytes: MAX_BODY_BYTES },
    statuses: { 204: 'This node has noted them.', ...NO_SERVICES },
    handle: async (request, body) => {
      const images = await requireProjects(request).images()
      await images.noteObtained(body.images)
      return { status: 204 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/images/fetch',
    right: 'run',
    summary: 'Gets an image from another host ahead of its release, and keeps it for ten minutes.',
    body: { schema: ImageFetchBodySchema, maxBytes: MAX_BODY_BYTES },
    statuses: {
      204: 'This host has the image.',
      404: 'No host could give it, or this node runs no services.',
    },
    handle: async (request, identity) => {
      const images = await requireProjects(request).images()
      await images.fetch(identity, request.signal).catch((error: unknown) => {
        throw new HttpError('not-found', `cannot get ${identity.image}: ${describeError(error)}`)
      })
      return { status: 204 }
    },
  }),
  routeWithBody({
    method: 'POST',
    path: '/v1/images/logins',
    right: 'run',
    summary: 'Lends registry logins to the hosts that pull these digests in the next ten minutes.',
    body: { schema: ImageLoginsBodySchema, maxBytes: MAX_BODY_BYTES },
    statuses: { 204: 'This node holds them in memory.', ...NO_SERVICES },
    handle: async (request, { logins }) => {
      const images = await requireProjects(request).images()
      images.lendLogins(logins)
      return { status: 204 }
    },
  }),
  {
    method: 'GET',
    path: '/v1/images/logins',
    right: 'run',
    isNeededByPeers: true,
    summary: 'For other nodes: the login that was lent for a digest.',
    query: { digest: { pattern: /^[\w.:@/[\]-]{1,512}$/, description: '`NAME@sha256:...`' } },
    produces: { [JSON_TYPE]: 'RegistryLogin' },
    statuses: { 404: 'This node holds none for it.' },
    handle: async (request) => {
      const images = await requireProjects(request).images()
      const login = images.findLentLogin(request.query['digest'] ?? '')
      if (!login) throw new HttpError('no-route', 'this node holds no login for that digest')
      return json<ApiBody<'RegistryLogin'>>(login)
    },
  },
  {
    method: 'GET',
    path: '/v1/images/archive',
    right: 'run',
    isNeededByPeers: true,
    summary: 'For other nodes: an image as `docker save` writes it, without its first layers.',
    query: {
      id: { pattern: /^(sha256:)?[0-9a-f]{64}$/, description: 'The id of the image on this host.' },
      omit: { pattern: /^\d{1,4}$/, description: 'The number of layers to leave out.' },
      keep_names: { pattern: /^(true|false)$/, description: 'Their files stay, but empty.' },
    },
    produces: { [BYTES_TYPE]: {} },
    statuses: { 404: 'This host does not have the image.' },
    handle: async (request) => {
      const { id, omit = '0', keep_names } = request.query
      const omission = { count: Number(omit), keepsNames: keep_names === 'true' }
      const images = await requireProjects(request).images()
      const body = id && (await images.saveImage(id, omission, request.signal))
      if (!body) throw new HttpError('no-route', 'this host does not have that image')
      return { type: BYTES_TYPE, body }
    },
  },
]
