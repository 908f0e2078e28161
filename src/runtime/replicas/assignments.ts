import type {
  InterfaceAddresses,
  NetworkDefinition,
  NetworkLayout,
} from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { SharedHookRole } from '../reconciler/task.ts'
import type { RequiredVolume } from '../volumes/required-volumes.ts'

/** A cluster network of a service. */
export type AssignedNetwork = {
  definition: NetworkDefinition
  layout: NetworkLayout
  serviceAddress: InterfaceAddresses
  /** The IPv4 addresses that this host may give to containers, of this service or any other. */
  slice: readonly string[]
  /** The IPv4 addresses that the service's containers on this host have, but must give up. */
  lostAddresses?: readonly string[]
  /** Why the network cannot be used on this host, or why the slice cannot grow. */
  problem?: string
  /** The service must not be put on the network on this host. `problem` says why. */
  isUnusable?: boolean
}

/** What the scheduler has assigned to this host for one service. */
export type ServiceAssignment = {
  spec: ServiceSpec
  /** The version that follows `spec` once its dependencies are met. Its image is fetched in advance. */
  nextSpec?: ServiceSpec
  /** The numbers of its replicas on this host. */
  numbers: readonly number[]
  /** Those of `numbers` that are created but not started, since their old host may not be down. */
  tentative?: readonly number[]
  /** Replicas up to this number may be updated. Absent: all of them. */
  updateUpTo?: number
  /** The replicas that must not be updated yet, whatever `updateUpTo` says. */
  keeps?: readonly number[]
  /** For members: the service has never been ready with its present volumes. */
  isFounding?: boolean
  /** By replica number: what it waits for before it starts. */
  waitingFor?: Readonly<Record<number, readonly string[]>>
  /** By replica number. Absent unless the service has shared `pre_start` hooks. */
  sharedHookRoles?: Readonly<Record<number, SharedHookRole>>
  /** By replica number: the volumes that have its data. */
  volumes?: Readonly<Record<number, readonly RequiredVolume[]>>
  /** By network name. */
  networks?: Readonly<Record<string, AssignedNetwork>>
  /** Its networks must exist here: this host is its home, or has or expects a container of it. */
  needsNetworks?: boolean
  /** The service is being deleted. `later`: other services still need it. */
  deletion?: 'now' | 'later'
  /** Its containers that are not in `numbers` get no time to drain. */
  stopsAtOnce?: boolean
  /** It may fail over to this host, so its image must be fetched in advance. */
  prefetchesImage?: boolean
}

/** This host's assignments by project. Containers of other projects are left alone. */
export type HostAssignments = Readonly<
  Record<string, { services: Readonly<Record<string, ServiceAssignment>> }>
>
