import { SetImportBodySchema, SetSnapshotBodySchema } from '../schema/archives.ts'
import type { ApiBody } from '../schema/components.ts'
import { TransferBodySchema } from '../schema/requests.ts'
import { requireProjects } from '../server/projects-api.ts'
import { type ApiRoute, JSON_TYPE, json, routeWithBody } from '../server/route.ts'
import { describeAction, respond } from './custody.ts'

export const archiveRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/volumes/sets',
    right: 'run',
    summary: 'The volumes of all projects, in the sets that are exported and restored together.',
    produces: { [JSON_TYPE]: 'VolumeSets' },
    statuses: { 404: 'This node runs no services.' },
    handle: async (request) =>
      json<ApiBody<'VolumeSets'>>(await requireProjects(request).custody.listSets()),
  },
  routeWithBody({
    ...describeAction(
      'snapshot-set',
      'Copies volumes of this host at one moment, into the volumes `NAME.export-ID`.',
    ),
    body: { schema: SetSnapshotBodySchema },
    handle: (request, body) =>
      respond(requireProjects(request).custody.snapshotSet(body, request.signal)),
  }),
  routeWithBody({
    ...describeAction(
      'import-set',
      'Replaces volumes by the volumes `NAME.incoming-ID` of this host in one handover, and keeps the old data.',
    ),
    produces: { [JSON_TYPE]: 'SetImportResult' },
    body: { schema: SetImportBodySchema },
    handle: async (request, body) =>
      json<ApiBody<'SetImportResult'>>(await requireProjects(request).custody.importSet(body)),
  }),
  routeWithBody({
    ...describeAction(
      'lease',
      'Stays open until the client disconnects. Then this host deletes the export and incoming volumes of that id, unless they were imported.',
    ),
    body: { schema: TransferBodySchema },
    handle: (request, body) =>
      respond(requireProjects(request).custody.lease(body, request.signal)),
  }),
]
