import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import type { NetworkObservation } from '../networks/network-keeper.ts'
import type { NetworkPass } from '../networks/replica-networks.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { DesiredTasks } from '../reconciler/reconciler.ts'
import type { HostAssignments } from './assignments.ts'
import type { Replica, RolloutPlan } from './rollout.ts'

export type HostObservation = {
  /** By container id. */
  inspects: ReadonlyMap<string, ContainerInspect>
  /** Only those of assigned projects. Containers of other projects are left alone. */
  containers: readonly ObservedContainer[]
  assignments: HostAssignments
  images: LocalImageNames
  engine: NetworkObservation
  /** Queried only if the rollout depends on them at `now`, because that takes two execs. */
  usedAddresses: ReadonlySet<string> | undefined
  now: number
}

export type DesiredReplicas = DesiredTasks &
  Pick<HostObservation, 'inspects'> & {
    rollout: RolloutPlan
    /** By replica id. */
    replicas: ReadonlyMap<string, Replica>
    fetching: ReadonlyMap<string, ImageFetchProgress>
    network: NetworkPass
  }
