import type { PostRoutes } from '../../../connect/api/routes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'

export type UpPreview = PostRoutes[`/v1/projects/${string}/preview`]

/** Stands for the cluster of a host that has no node yet. */
export const NO_CLUSTER: PlacementView = { self: '', hosts: [], replicas: [], notices: [] }

/** What the node would do with this request. Undefined if there is no node that can tell. */
export const readPreview = async (
  { host, cluster }: ClusterConnection,
  project: string,
  request: object = { services: {} },
): Promise<UpPreview | undefined> =>
  cluster === NO_CLUSTER ? undefined : host.post(`/v1/projects/${project}/preview`, request)

export const readProjectServices = async (
  { host }: ClusterConnection,
  project: string,
): Promise<ServiceView[]> => (await host.services()).filter((view) => view.project === project)
