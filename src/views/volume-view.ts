import type { InferReadonly } from '../lib/described-schemas.ts'
import { splitServiceKey } from '../lib/replica-key.ts'
import type { ClusterState } from '../scheduler/state.ts'
import type { PlacementSchema } from './schema/placement.ts'

/** A volume in the response of `GET /v1/hosts`. `host` is an id. */
export type VolumeView = NonNullable<InferReadonly<typeof PlacementSchema>['volumes']>[number]

export const toVolumeViews = ({ volumes, hosts }: ClusterState): VolumeView[] =>
  [...volumes.values()]
    .filter(({ host }) => hosts.has(host))
    .map(({ name, host, state, service: serviceKey, anonymous }) => {
      const [project, service] = splitServiceKey(serviceKey)
      return { name, host, state, project, service, ...(anonymous && { number: anonymous.number }) }
    })
