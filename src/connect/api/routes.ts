// The response of each route that commands and the dashboard call.
import type { Child, Keys, Members, NodeStatus, Services } from '../../api/client/api-types.ts'
import type { WireQueryRecord } from '../../api/client/payloads.ts'
import type { ApiBody } from '../../api/schema/components.ts'
import type { ReplicaListing } from '../../cluster/catalog/replicas/schema.ts'
import type { ReplacementReport } from '../../cluster/secret/replace/replace-secret.ts'
import type { EventRecord } from '../../events/bus/types.ts'
import type { HandlerReport } from '../../events/handlers/types.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { ProjectPreview } from '../../scheduler/releases/preview.ts'
import type { DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import type { ServiceView } from '../../views/service-view.ts'

export type WatchRoutes = {
  '/v1/alerts': ApiBody<'Alerts'>
  '/v1/events': { index: string; events: readonly EventRecord[] }
  '/v1/hosts': DiagnosedPlacement & { index: string }
  '/v1/jobs': ApiBody<'Jobs'>
  '/v1/kv': ApiBody<'Kv'>
  '/v1/members': Members
  '/v1/moments': ApiBody<'Moments'>
  '/v1/node': NodeStatus
  '/v1/projects': { index: string; services: readonly ServiceView[] }
  '/v1/releases': ApiBody<'Releases'>
  '/v1/risks': ApiBody<'Risks'>
  '/v1/services': Services
}

export type GetRoutes = WatchRoutes & {
  '/v1/channels': ApiBody<'Channels'>
  '/v1/children': { children: readonly Child[] }
  '/v1/handlers': { handlers: HandlerReport[] }
  '/v1/keys': Keys
  '/v1/keys/ingress': ApiBody<'IngressKeys'>
  '/v1/replicas': ApiBody<'CatalogReplicas'>
  '/v1/listing': { listing: ReplicaListing }
  '/v1/records/work': { records: readonly unknown[] }
  '/v1/settings': ApiBody<'HostSettings'>
  '/v1/usage': ApiBody<'Usage'>
  '/v1/volumes/sets': ApiBody<'VolumeSets'>
}

export type VolumeAction = 'accept' | 'cancel' | 'copy' | 'import' | 'move' | 'promote' | 'snapshot'

type PathWithoutResponse =
  | `/v1/${'drain' | 'undrain' | 'events' | 'kv' | 'rebalance' | 'settings'}`
  | `/v1/${'images/fetch' | 'images/logins' | 'images/obtained' | 'keys/rejoin' | 'risks/reported' | 'volumes/forget'}`
  | '/v1/previous-logs/delete'
  | `/v1/children/${string}/restart`
  | `/v1/hosts/${string}`
  | `/v1/projects/${string}/replicas`

export type PostRoutes = Record<PathWithoutResponse, undefined> &
  Record<`/v1/volumes/${VolumeAction | 'lease' | 'snapshot-set'}`, ApiBody<'TransferResult'>> & {
    '/v1/alerts/test': ApiBody<'AlertTest'>
    '/v1/images/resolve': ApiBody<'DeployedImages'>
    '/v1/keys/replace': ReplacementReport
    '/v1/keys/rotate': Keys
    '/v1/lead': ApiBody<'Lead'>
    '/v1/volumes/cancel-conversion': ApiBody<'TransferResult'>
    '/v1/volumes/convert': ApiBody<'Conversion'>
    '/v1/volumes/import-set': ApiBody<'SetImportResult'>
    [path: `/v1/jobs/${string}/run`]: ApiBody<'JobRequest'>
    [path: `/v1/projects/${string}/files`]: ApiBody<'ServiceFiles'>
    [path: `/v1/projects/${string}/place`]: ApiBody<'OneOffHost'>
    [path: `/v1/projects/${string}/preview`]: ProjectPreview &
      Pick<ApiBody<'UpPreview'>, 'deployed' | 'settings' | 'volume_hosts' | 'ingress'>
    [path: `/v1/projects/${string}/reserve`]: ApiBody<'OneOffReservation'>
  }

/** A project's state after each change; `over` marks the last one. */
export type ProjectProgress = {
  services: readonly ServiceView[]
  over: boolean
  /** The releases that an `up` has made. */
  released?: readonly NewRelease[]
}

/** POST routes that respond with lines. */
export type FollowRoutes = {
  '/v1/queries': WireQueryRecord
  [
    path: `/v1/projects/${string}/${'up' | 'down' | 'scale' | 'rollback' | 'revert'}`
  ]: ProjectProgress
}

export type LogRecord =
  | { time: string; stream: 'stdout' | 'stderr'; line: string }
  | { error: { detail: string } }

export type UpPreview = PostRoutes[`/v1/projects/${string}/preview`]
