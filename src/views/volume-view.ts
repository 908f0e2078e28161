import type { InferReadonly } from '../lib/described-schemas.ts'
import { splitServiceKey } from '../lib/replica-key.ts'
import { isOrphaned } from '../scheduler/custody/orphaned-volumes.ts'
import type { ClusterState } from '../scheduler/state.ts'
import type { PlacementSchema } from './schema/placement.ts'

/** A volume in the response of `GET /v1/hosts`. `host` is an id. */
export type VolumeView = NonNullable<InferReadonly<typeof PlacementSchema>['volumes']>[number]

export const toVolumeViews = (cluster: ClusterState): VolumeView[] =>
  [...cluster.volumes.values()]
    .filter((volume) => cluster.hosts.has(volume.host) || isOrphaned(cluster, volume))
    .map(({ name, host, state, service: serviceKey, anonymous }) => {
      const [project, service] = splitServiceKey(serviceKey)
      return { name, host, state, project, service, ...(anonymous && { number: anonymous.number }) }
    })
