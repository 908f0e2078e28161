// Up to 1.1.0, for running hosts. What the node that takes an `up` does not know, and would refuse.
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'
import type { PlacementView } from '../../../views/placement-view.ts'

type Cluster = Pick<PlacementView, 'self' | 'hosts'>

const isOwnOlderThan = ({ self, hosts }: Cluster, version: '1.1.0' | '1.9.4'): boolean =>
  hosts.some((host) => host.id === self && isOlderThan(host, version))

export const lacksPreview = (cluster: Cluster): boolean => isOwnOlderThan(cluster, '1.1.0')

export const lacksImagesApi = (cluster: Cluster): boolean => isOwnOlderThan(cluster, '1.1.0')

/** An old node refuses even an empty setting. `up` has refused the settings that are not empty. */
export const withKnownSettings = (
  settings: ProjectSettings,
  cluster: Cluster,
): Partial<ProjectSettings> => {
  if (isOwnOlderThan(cluster, '1.1.0')) return {}
  const { handlers, alerts } = settings
  return isOwnOlderThan(cluster, '1.9.4') ? { handlers, alerts } : settings
}
