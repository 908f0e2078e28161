import { splitServiceKey } from '../lib/replica-key.ts'
import type { ClusterState, VolumeRecord } from '../scheduler/state.ts'

/** A volume in the response of `GET /v1/hosts`. `host` is an id. */
export type VolumeView = Pick<VolumeRecord, 'name' | 'host' | 'state'> & {
  project: string
  /** The service that used it first. */
  service: string
  /** For an anonymous volume: the number of its replica. */
  number?: number
}

export const toVolumeViews = ({ volumes, hosts }: ClusterState): VolumeView[] =>
  [...volumes.values()]
    .filter(({ host }) => hosts.has(host))
    .map(({ name, host, state, service: serviceKey, anonymous }) => {
      const [project, service] = splitServiceKey(serviceKey)
      return { name, host, state, project, service, ...(anonymous && { number: anonymous.number }) }
    })
