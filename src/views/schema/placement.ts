// The response of `GET /v1/hosts`.

import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { CustodySchema } from './custody.ts'
import { IngressSchema } from './ingress.ts'
import { AutoscalerSchema, JobSchema } from './policies.ts'
import { ClusterProblemSchema, StepsSchema } from './problem.ts'
import { releaseReferenceEntries } from './release.ts'

export const HostSchema = v.strictObject({
  id: v.string(),
  name: v.string(),
  member: describedString("The id of the host's node."),
  version: v.optional(describedString('Its version of Serfnode. Absent for 1.1.0 and older.')),
  /**
   * `degraded`: its node works, but its engine does not answer. `missing`: unreachable, but not yet
   * for long enough that other hosts take over.
   */
  state: v.picklist(['up', 'starting', 'degraded', 'drained', 'missing', 'gone']),
  left: v.optional(
    described(v.boolean(), 'It is missing or gone because it has run `serfnode leave`.'),
  ),
  drained: v.optional(described(v.boolean(), 'It is drained, although `state` is another.')),
  disk_warnings: v.optional(described(v.array(v.string()), 'Its warnings about disks.')),
  overload: v.optional(describedString('Why it is overloaded, such as `CPU pressure 93 %`.')),
  unreached: v.optional(v.array(describedString('The id of a live host that it cannot reach.'))),
  labels: v.record(v.string(), v.string()),
  capabilities: v.optional(
    v.array(describedString('A feature of Compose files that older hosts lack.')),
  ),
  /** Includes replicas that are being removed. */
  replicas: CountSchema,
  warnings: v.array(v.string()),
  fetching: v.array(describedString('An image, or project files, that the host is fetching.')),
})

const PendingVersionSchema = v.strictObject({
  image: v.string(),
  version: v.string(),
  ...releaseReferenceEntries,
  waiting_for: v.optional(v.array(describedString('A dependency that is not met.'))),
})

export const ReplicaSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  number: CountSchema,
  ready: v.boolean(),
  /** It is being placed, migrates to `host`, or is a member that a drain has yet to stop. */
  moving: v.boolean(),
  members_needed: v.optional(described(CountSchema, 'For a member: how many its service needs.')),
  copy_of: v.optional(
    describedString(
      'The replicated volume of which it keeps a copy. That is whole while it is `ready`.',
    ),
  ),
  primary: v.optional(
    described(v.boolean(), "For a service with `primary`: whether the service's name leads to it."),
  ),
  host: v.optional(describedString('The id of its host.')),
  only: v.optional(describedString('For a global service: the id of the host that it belongs to.')),
  why: v.optional(describedString('The scheduling rule that chose the host.')),
  since: v.optional(TimestampSchema),
  stuck: v.optional(describedString('Why it cannot be scheduled, or cannot leave its host.')),
  stuck_code: v.optional(describedString('`held-by-data` if only its data keeps it, or `other`.')),
  steps: StepsSchema,
  unfit: v.record(v.string(), describedString('Why the host with this id cannot run it.')),
  /** Of its newest container. */
  status: v.optional(TaskStatusSchema),
  image: v.optional(describedString('The image that it runs, or will run first.')),
  version: v.optional(describedString('The version that it runs, or will run first.')),
  ...releaseReferenceEntries,
  pending: v.optional(described(PendingVersionSchema, 'The version that it is to be updated to.')),
  predecessor: v.optional(
    described(
      v.strictObject({ host: v.string(), status: TaskStatusSchema }),
      'During an update or a move: the container that does its work until the one in `status` is ready.',
    ),
  ),
  copies: v.optional(
    v.array(describedString('A path such as `./static` of which it mounts a copy.')),
  ),
  ports: v.optional(v.array(describedString('As this host publishes it: `8080->80`.'))),
  run: v.optional(
    described(
      v.strictObject({
        id: v.string(),
        state: v.picklist([
          'pending',
          'running',
          'succeeded',
          'failed',
          'interrupted',
          'unplaced',
          'unknown',
        ]),
        exit_code: v.optional(v.number()),
      }),
      'For a job: the run that the last `up` asked for. `unknown`: its host is unreachable.',
    ),
  ),
})

export const PlacementSchema = v.strictObject({
  self: describedString('The id of this host.'),
  excluded: v.optional(describedString('Why this node does not act as a host of its cluster.')),
  clone: v.optional(
    described(v.boolean(), "The reason is that it has a copy of another host's identity."),
  ),
  hosts: v.array(HostSchema),
  replicas: v.array(ReplicaSchema),
  networks: v.optional(
    described(
      v.array(
        v.strictObject({
          name: v.string(),
          subnet: v.string(),
          internal: v.boolean(),
          host_binding_ipv4: v.optional(v.string()),
        }),
      ),
      'The Compose networks that span the hosts.',
    ),
  ),
  volumes: v.optional(
    described(
      v.array(
        v.strictObject({
          name: v.string(),
          host: describedString('The id of its host. That of a `lost` one may have been removed.'),
          state: described(
            v.picklist(['used', 'unused', 'lost', 'restored']),
            'Replicas wait for a volume that is `lost`, and for a `restored` one until the next `up`.',
          ),
          project: v.string(),
          service: describedString('The service that mounted it first.'),
          number: v.optional(described(CountSchema, 'For an anonymous volume: its replica.')),
          member: v.optional(described(CountSchema, 'For the volume of a member: its number.')),
          rewound: v.optional(
            described(v.boolean(), 'Its standby copy may be newer, so `up` does not end the wait.'),
          ),
          substitute_host: v.optional(
            describedString('If its host was removed: the id of one with a volume of this name.'),
          ),
        }),
      ),
      'The volumes that replicas have mounted.',
    ),
  ),
  jobs: v.optional(v.array(JobSchema)),
  autoscalers: v.optional(v.array(AutoscalerSchema)),
  custody: v.optional(described(CustodySchema, 'Moves and standby copies of volumes.')),
  ingress: v.optional(described(IngressSchema, 'URLs and certificates. Absent without a route.')),
  problems: v.optional(v.array(ClusterProblemSchema)),
  notices: v.array(v.strictObject({ text: v.string(), time: TimestampSchema })),
})
