import type { UpPreview } from '../../connect/api/routes.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { NO_CLUSTER } from '../images/cluster-images.ts'

/** What the node would do with this request. Undefined if there is no node that can tell. */
export const readPreview = async (
  { host, cluster }: ClusterConnection,
  project: string,
  request: object = { services: {} },
): Promise<UpPreview | undefined> =>
  cluster === NO_CLUSTER ? undefined : host.post(`/v1/projects/${project}/preview`, request)
