// A Compose service in the form that hosts share. The CLI sends it as the body of a request, hashes
// it, and hosts store and replicate it, so its field names are fixed. Where a name says too little,
// read the field through the functions at the end of this file.

import * as v from 'valibot'
import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import {
  FiniteNumberSchema,
  IntegerSchema,
  nonArrayObject,
  partlyChecked,
  readonlyArray,
  StringListSchema,
} from '../../lib/json-schemas.ts'
import type { RestartPolicy, TemplateSettings, UnhealthyRestarts } from '../types.ts'
import { ServiceHooksSchema } from './hooks.ts'
import { ImageIdentitySchema } from './image-identity.ts'
import { MembersSchema, PrimaryCheckSchema } from './members.ts'
import { MountedPathSchema } from './mounted-paths.ts'
import { hasFixedAddress, ServiceNetworkingSchema } from './networking.ts'
import { AutoscaleSchema, ScheduleSchema } from './policies.ts'
import { CallersSchema } from './reachable-from.ts'
import { keptVolume, ReplicatedMountsSchema } from './replicated-volumes.ts'
import { StandbySchema } from './standby.ts'
import { VariableNamesSchema } from './variable-names.ts'

/** More than one host can run, and few enough to report in one response. */
export const MAX_REPLICAS = 1_000

export const SERVICE_NAME_PATTERN = /^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$/

/** A config or secret, which a replica gets before each start. */
export type ReplicaFile = {
  path: string
  /** In base64. */
  content: string
  uid: number
  gid: number
  mode: number
}

/** A TCP port of the host that is proxied to all replicas of a service. */
export type ServicePort = {
  target: number
  /** One port, or a range to pick one from. If absent, any free port. */
  published?: string
  address?: string
}

export type ServiceDependency = {
  service: string
  condition: 'service_started' | 'service_healthy' | 'service_completed_successfully'
  /** The dependent starts even if this service fails. */
  required?: false
  /** The dependent is restarted when a command replaces or restarts this service. */
  restart?: true
}

const PlacementConstraintSchema = v.object({ key: v.string(), is: v.boolean(), value: v.string() })

/** `node.labels.disk == ssd`. `is` is false for `!=`. */
export type PlacementConstraint = v.InferOutput<typeof PlacementConstraintSchema>

const PlacementSpecSchema = v.object({
  /** One replica on each host. */
  is_global: v.boolean(),
  /** See `needsQuorum`. */
  is_once: v.boolean(),
  constraints: readonlyArray(PlacementConstraintSchema),
  /** See `maxReplicasPerHost`. */
  most_per_host: v.optional(FiniteNumberSchema),
  /** Bytes that each replica reserves. */
  memory: FiniteNumberSchema,
  /** CPUs that each replica reserves. */
  cpus: FiniteNumberSchema,
  /** Set if the image is available for one CPU architecture only. */
  arch: v.optional(partlyChecked<string>(v.unknown())),
  /** The named volumes. */
  volumes: StringListSchema,
  /** The service is stateful, so its replicas stay on their hosts. */
  has_data: v.boolean(),
  /** Some of its data is in a writable bind mount. */
  has_folder: v.boolean(),
  /** See `hostBoundResources`. */
  of_home: StringListSchema,
})

/** Everything that decides on which hosts a service runs. */
export type PlacementSpec = v.InferOutput<typeof PlacementSpecSchema>

export const ReplicaCountSchema = v.pipe(IntegerSchema, v.minValue(0), v.maxValue(MAX_REPLICAS))

/**
 * Checks what Serfnode itself relies on. Whoever may send a spec may run any container, so the rest
 * is left for the engine to check.
 */
export const ServiceSpecSchema = v.object({
  /** Changes if, and only if, the containers must be recreated. */
  version: v.pipe(v.string(), v.regex(/^[0-9a-f]{8,64}$/)),
  /** After a forced recreation: the version that this configuration would otherwise have. */
  config_hash: v.optional(v.string()),
  /** `up --timeout`: the grace period of the containers that it replaces or scales away, in seconds. */
  replace_timeout: v.optional(v.pipe(IntegerSchema, v.minValue(0))),
  replicas: ReplicaCountSchema,
  ...ImageIdentitySchema.entries,
  placement: PlacementSpecSchema,
  container: partlyChecked<ContainerConfig>(nonArrayObject({})),
  host: partlyChecked<HostConfig>(nonArrayObject({})),
  /** Replaces the default name `project-service-1`. */
  container_name: v.optional(v.string()),
  files: readonlyArray(
    partlyChecked<ReplicaFile>(v.object({ path: v.string(), content: v.string() })),
  ),
  /** The sources of its bind mounts. Absent in the specs of older releases. */
  paths: v.optional(readonlyArray(MountedPathSchema)),
  hooks: v.optional(ServiceHooksSchema),
  templates: v.optional(
    readonlyArray(
      partlyChecked<TemplateSettings>(
        v.object({ text: v.string(), path: v.string(), every: FiniteNumberSchema }),
      ),
    ),
  ),
  /** It does not count towards `version`. See `admits`. */
  reachable_from: v.optional(CallersSchema),
  /** `x-serfnode.api`. */
  uses_api: v.optional(v.boolean()),
  /** TCP ports on which the service listens, according to the Compose file. */
  listens: readonlyArray(IntegerSchema),
  /** TCP ports that the image exposes. Another command of the same image may listen on none. */
  exposes: readonlyArray(IntegerSchema),
  /**
   * Absent on the legacy network: one bridge for all projects, with the node's proxy in each path.
   * `has_udp`, `ports`, `networks` and `aliases` describe the service to hosts that know only that.
   */
  networking: v.optional(ServiceNetworkingSchema),
  /** The service has UDP ports, which are reachable only at a replica's own address. */
  has_udp: v.boolean(),
  ports: readonlyArray(partlyChecked<ServicePort>(v.object({ target: IntegerSchema }))),
  /** External networks that the replicas also join. */
  networks: readonlyArray(
    partlyChecked<{ name: string; aliases: readonly string[] }>(
      v.object({ name: v.string(), aliases: v.array(v.unknown()) }),
    ),
  ),
  /** Additional names of the service within its project. */
  aliases: readonlyArray(v.pipe(v.string(), v.regex(SERVICE_NAME_PATTERN))),
  needs: readonlyArray(
    partlyChecked<ServiceDependency>(v.object({ service: v.string(), condition: v.string() })),
  ),
  restart: partlyChecked<RestartPolicy>(v.object({ policy: v.string() })),
  /** Absent unless the Compose file sets it. It does not count towards `version`. */
  restart_unhealthy: v.optional(
    partlyChecked<UnhealthyRestarts>(
      v.object({ after: FiniteNumberSchema, times: FiniteNumberSchema }),
    ),
  ),
  /** Missing and outdated containers are created but not started. Hosts clear it once they are. */
  no_start: v.optional(v.boolean()),
  /** An attached `up`: all outdated containers stop before their successors start. An older host ignores it. */
  replaces_at_once: v.optional(v.boolean()),
  /** `failure_action: rollback`: a failed update is rolled back even if its image has run on the data. */
  rolls_back: v.optional(v.boolean()),
  /** See `updateOrder`. */
  in_place: v.boolean(),
  /** See `isJob`. */
  is_job: v.optional(v.boolean()),
  /** Makes it a job that runs by the clock. It does not count towards `version`. */
  schedule: v.optional(ScheduleSchema),
  /** The hosts set `replicas`. It does not count towards `version`. */
  autoscale: v.optional(AutoscaleSchema),
  /** That of its volumes. It does not count towards `version`. */
  standby: v.optional(StandbySchema),
  /** Its replicated volumes, which are not in `placement.volumes`. */
  replicated: v.optional(ReplicatedMountsSchema),
  members: v.optional(MembersSchema),
  /** It does not count towards `version`. */
  primary: v.optional(PrimaryCheckSchema),
  /** They do not count towards `version`. Absent in the specs of older releases. */
  variables: v.optional(VariableNamesSchema),
  /** The name of a service of the project; see `isOneOffSpec`. */
  one_off_of: v.optional(v.string()),
  /** What its version is derived from; see `isSystemSpec`. */
  system: v.optional(v.object({ inputs: v.string(), revision: IntegerSchema })),
})

export type ServiceSpec = v.InferOutput<typeof ServiceSpecSchema>

/** The services of a project, by name. */
export type ProjectSpec = { services: Readonly<Record<string, ServiceSpec>> }

/** The placement of a service that may run on any host. */
export const DEFAULT_PLACEMENT: PlacementSpec = {
  is_global: false,
  is_once: false,
  constraints: [],
  memory: 0,
  cpus: 0,
  volumes: [],
  has_data: false,
  has_folder: false,
  of_home: [],
}

/** `on_cut: majority`: during a partition the service runs only on the side with most hosts. */
export const needsQuorum = ({ placement }: ServiceSpec): boolean => placement.is_once

/** A scheduled job needs the quorum for its own runs only, and holds back no service that it is tied to. */
export const bindsOthersToQuorum = (spec: ServiceSpec): boolean =>
  needsQuorum(spec) && !spec.schedule

/** It runs to completion: by its schedule, or else once for each `serfnode up`. */
export const isJob = ({ is_job }: Pick<ServiceSpec, 'is_job'>): boolean => is_job === true

/** Other services wait for it to complete. */
export const runsAtUp = (spec: ServiceSpec): boolean => isJob(spec) && !spec.schedule

/** For a scheduled job: it was scaled to 0, or only created. */
export const isSuspended = ({ replicas, no_start }: ServiceSpec): boolean =>
  replicas === 0 || no_start === true

/** It is no service of a user, and only holds the networks of one-off containers. */
export const isOneOffSpec = ({ one_off_of }: ServiceSpec): boolean => one_off_of !== undefined

/** The hosts deploy it themselves. Each runs it from its node's image, also while it is drained. */
export const isSystemSpec = ({ system }: ServiceSpec): boolean => system !== undefined

/** The default, without `restart_unhealthy`: what is to run once is not restarted for its health, nor is a member, which may be catching up. */
export const isRestartedWhenUnhealthy = (spec: ServiceSpec): boolean =>
  spec.restart.policy !== 'no' && !isJob(spec) && !spec.members

/** What the service uses of the host where `serfnode up` ran, such as `path /srv/shop/conf`. */
export const hostBoundResources = ({ placement }: ServiceSpec): readonly string[] =>
  placement.of_home

export const maxReplicasPerHost = ({ placement }: ServiceSpec): number =>
  placement.most_per_host ?? Number.POSITIVE_INFINITY

/** `stop-first` if the old and the new container would share data or a port. */
export const updateOrder = (spec: Pick<ServiceSpec, 'in_place'>): 'stop-first' | 'start-first' =>
  spec.in_place ? 'stop-first' : 'start-first'

/** It has data, and its containers must not share that. */
export const writesData = ({ placement, in_place }: ServiceSpec): boolean =>
  placement.has_data && in_place

/** The setting that fixes the replica count of a service. */
export const findScalingObstacle = ({
  placement,
  container,
  container_name,
  host,
  networking,
  schedule,
}: ServiceSpec): string | undefined => {
  if (keptVolume({ container })) return 'the job of keeping a replicated volume'
  if (placement.is_global) return 'mode: global'
  if (schedule) return 'a schedule'
  if (container_name !== undefined) return 'a container_name'
  if (!networking) return host.PortBindings ? 'a UDP port' : undefined
  if (networking.attachments.some(hasFixedAddress)) return 'a fixed address'
  const bindings = Object.values(host.PortBindings ?? {}).flat()
  return bindings.some((binding) => Number(binding?.HostPort) > 0)
    ? 'a published port, and no network that spans hosts'
    : undefined
}

export type Specs = Readonly<Record<string, ServiceSpec>>
