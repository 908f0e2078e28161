import { ConversionRequestSchema } from '../../spec/service/folder-conversion.ts'
import type { ApiBody } from '../schema/components.ts'
import {
  PromotionBodySchema,
  TransferBodySchema,
  VolumeBodySchema,
  VolumeCopyBodySchema,
  VolumeImportBodySchema,
  VolumeMoveBodySchema,
} from '../schema/requests.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json, routeWithBody } from '../server/route.ts'

export const describeAction = (
  action: string,
  summary: string,
): Omit<ApiRoute, 'body' | 'handle'> => ({
  method: 'POST',
  path: `/v1/volumes/${action}`,
  right: 'run',
  summary,
  produces: { [JSON_TYPE]: 'TransferResult' },
  statuses: {
    404: 'This node runs no services, or the subject does not exist.',
    409: 'It is refused, with the reason.',
  },
})

export const respond = async (id: Promise<string | undefined>) =>
  json<ApiBody<'TransferResult'>>({ id: await id })

export const custodyRoutes: readonly ApiRoute[] = [
  routeWithBody({
    ...describeAction(
      'move',
      'Begins to move a service with its volumes from this host, or after `down` the unused volumes of its project. `/v1/hosts` shows the progress.',
    ),
    body: { schema: VolumeMoveBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.move(body)),
  }),
  routeWithBody({
    ...describeAction('cancel', 'Gives up a move from this host.'),
    body: { schema: TransferBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.cancel(body)),
  }),
  routeWithBody({
    ...describeAction(
      'copy',
      'Renews a standby copy from this host, and answers when it is complete.',
    ),
    body: { schema: VolumeCopyBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.copy(body)),
  }),
  routeWithBody({
    ...describeAction(
      'promote',
      'Starts services on a standby copy or on superseded volumes of this host.',
    ),
    body: { schema: PromotionBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.promote(body)),
  }),
  routeWithBody({
    ...describeAction(
      'snapshot',
      'Makes a consistent copy of a volume of this host, in the volume `NAME.export-ID`.',
    ),
    body: { schema: VolumeBodySchema },
    handle: (request, body) =>
      respond(requireProjects(request).custody.snapshot(body, request.signal)),
  }),
  routeWithBody({
    ...describeAction(
      'import',
      'Replaces a volume by the volume `NAME.incoming-ID` of this host, and keeps the old data.',
    ),
    body: { schema: VolumeImportBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.import(body)),
  }),
  routeWithBody({
    ...describeAction(
      'accept',
      'Lets services start on a volume of this host without word of the host that has its copy.',
    ),
    body: { schema: VolumeBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.accept(body)),
  }),
  routeWithBody({
    ...describeAction(
      'convert',
      'Copies a mounted folder of this host into a volume, and keeps its services stopped. It is given up if the client disconnects. Any host answers a dry run.',
    ),
    produces: { [JSON_TYPE]: 'Conversion' },
    body: { schema: ConversionRequestSchema },
    handle: async (request, body) =>
      json<ApiBody<'Conversion'>>(
        await requireProjects(request).custody.convert(body, request.signal),
      ),
  }),
  routeWithBody({
    ...describeAction(
      'cancel-conversion',
      'Lets services mount the folder again that was copied into this volume.',
    ),
    body: { schema: VolumeBodySchema },
    handle: (request, body) => respond(requireProjects(request).custody.cancelConversion(body)),
  }),
]
