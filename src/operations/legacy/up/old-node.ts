// Up to 1.1.0, for running hosts. What the node that takes an `up` does not know, and would refuse.

import { isOwnNodeAtLeast } from '../../../connect/legacy/request-fields.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import type { PlacementView } from '../../../views/placement-view.ts'

type Cluster = Pick<PlacementView, 'self' | 'hosts'>

export const hasPreview = (cluster: Cluster): boolean => isOwnNodeAtLeast(cluster, '1.1.0')

export const hasImagesApi = (cluster: Cluster): boolean => isOwnNodeAtLeast(cluster, '1.1.0')

/** An old node refuses even an empty setting. `up` has refused the settings that are not empty. */
export const withKnownSettings = (
  settings: ProjectSettings,
  cluster: Cluster,
): Partial<ProjectSettings> => {
  // A dry run without a node has no hosts, and stands for a node of this version.
  if (cluster.hosts.length === 0 || isOwnNodeAtLeast(cluster, '1.9.4')) return settings
  const { handlers, alerts } = settings
  return isOwnNodeAtLeast(cluster, '1.1.0') ? { handlers, alerts } : {}
}
