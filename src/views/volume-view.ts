import type { InferReadonly } from '../lib/described-schemas.ts'
import { projectOfKey, splitServiceKey } from '../lib/replica-key.ts'
import { findMainService, listDirectUsers } from '../scheduler/custody/data-unit.ts'
import { findSubstituteHost, isOrphaned } from '../scheduler/custody/orphaned-volumes.ts'
import type { ClusterState, VolumeRecord } from '../scheduler/state.ts'
import { memberOfVolume } from '../spec/service/members.ts'
import type { PlacementSchema } from './schema/placement.ts'

/** A volume in the response of `GET /v1/hosts`. `host` is an id. */
export type VolumeView = NonNullable<InferReadonly<typeof PlacementSchema>['volumes']>[number]

export const toVolumeViews = (cluster: ClusterState): VolumeView[] =>
  [...cluster.volumes.values()]
    .filter((volume) => cluster.hosts.has(volume.host) || isOrphaned(cluster, volume))
    .map((volume) => {
      const { name, host, state, anonymous } = volume
      const [project, service] = splitServiceKey(findOwner(cluster, volume))
      const member = memberOfVolume(cluster.services.get(volume.service)?.spec ?? {}, name)
      const substitute = findSubstituteHost(cluster, volume)
      return {
        name,
        host,
        state,
        project,
        service,
        ...(anonymous && { number: anonymous.number }),
        ...(member && { member }),
        ...(volume.isRewound && { rewound: true }),
        ...(substitute && { substitute_host: substitute }),
      }
    })

/** A record names the service that mounted the volume first, which may be a job that only shares it. */
const findOwner = (cluster: ClusterState, volume: VolumeRecord): string => {
  const { service } = volume
  if (!cluster.services.get(service)?.spec.is_job) return service
  const users = listDirectUsers(cluster, [volume]).filter(
    (key) => projectOfKey(key) === projectOfKey(service),
  )
  return findMainService(cluster, [service, ...users]) ?? service
}

/** The length to which `ps` abbreviates the name of an anonymous volume. */
const MIN_PREFIX_LENGTH = 12

export const hasVolumeName = ({ name, number }: VolumeView, text: string): boolean =>
  name === text ||
  (number !== undefined && text.length >= MIN_PREFIX_LENGTH && name.startsWith(text))
