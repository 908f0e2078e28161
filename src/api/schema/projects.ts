import * as v from 'valibot'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { CountSchema, described, describedString, IndexSchema, TimestampSchema } from './common.ts'
import { CustodySchema } from './custody.ts'
import { AutoscalerSchema, ClusterProblemSchema, JobSchema } from './policies.ts'

export const ProjectServiceSchema = v.strictObject({
  project: v.string(),
  name: v.string(),
  image: v.string(),
  version: describedString('Changes when the containers have to be recreated.'),
  previous: v.optional(
    described(
      v.strictObject({
        image: v.string(),
        version: v.string(),
        in_place: v.boolean(),
        differs: v.array(v.string()),
      }),
      'The version that a rollback returns to.',
    ),
  ),
  state: v.picklist(['ready', 'starting', 'updating', 'stopping', 'stopped', 'failed']),
  wanted: described(CountSchema, 'The desired number of replicas.'),
  ready: described(CountSchema, 'The number of replicas that receive connections.'),
  trouble: v.optional(
    described(
      v.strictObject({
        version: v.string(),
        reason: v.string(),
        code: v.optional(
          describedString('The kind of `reason`, such as `dependency`. More may be added.'),
        ),
        lines: v.array(v.string()),
      }),
      'Why the service failed, or why its last update was rolled back.',
    ),
  ),
  rolled_back_from: v.optional(described(v.string(), 'The version whose update failed.')),
  is_blocked: v.optional(
    described(
      v.boolean(),
      'It has failed only for lack of a host, a volume or a dependency, and goes on once that is there.',
    ),
  ),
  open_at: v.array(
    v.strictObject({
      port: CountSchema,
      at: describedString('Where the host publishes the port: `8080`, `127.0.0.1:8080`.'),
      protocol: v.optional(describedString('`udp` or `sctp`. Absent for TCP.')),
    }),
  ),
  networks: v.optional(
    described(
      v.array(v.string()),
      'Its Compose networks. Absent on the network that the services of older releases share.',
    ),
  ),
  needs: v.array(describedString('A service that this one depends on.')),
  restarts_with: v.optional(v.array(describedString('A dependency with `restart: true`.'))),
  skips: v.optional(
    described(
      v.array(v.strictObject({ service: v.string(), reason: v.string() })),
      'The dependencies that it starts without: absent ones, and optional ones that have failed.',
    ),
  ),
  unchecked: v.optional(
    v.array(describedString('A dependency that meets `service_healthy` without a health check.')),
  ),
  misplaced: v.optional(
    v.array(describedString('Why replicas run on a host that the Compose file rules out.')),
  ),
  run: v.optional(describedString('For a job: the id of its current run.')),
  schedule: v.optional(describedString('For a scheduled job: its cron expression and time zone.')),
  replicas: v.array(
    v.strictObject({
      ...TaskStatusSchema.entries,
      version: v.optional(describedString("The version of the replica's newest container.")),
    }),
  ),
})

export const OneOffHostSchema = v.strictObject({
  id: v.string(),
  name: v.string(),
  is_local: described(v.boolean(), 'It is the host of the node that answers.'),
})

export const OneOffReservationSchema = v.strictObject({
  id: describedString('The value of the label `io.serfnode.reservation` for the container.'),
  networks: v.array(
    v.strictObject({
      name: v.string(),
      ipv4_address: v.optional(v.string()),
      ipv6_address: v.optional(v.string()),
      aliases: v.array(v.string()),
      links: v.array(v.string()),
    }),
  ),
  dns: v.optional(describedString('Its first DNS server.')),
  host_dns_options: v.optional(
    described(v.array(v.string()), "The options in the host's resolv.conf."),
  ),
})

export const ProjectsSchema = v.strictObject({
  index: IndexSchema,
  services: v.array(ProjectServiceSchema),
})

export const ProjectStateSchema = described(
  v.strictObject({
    services: v.array(ProjectServiceSchema),
    over: described(v.boolean(), 'True in the last line.'),
    released: v.optional(
      described(
        v.array(v.strictObject({ service: v.string(), number: CountSchema, version: v.string() })),
        'For `up`: the releases that this request has made.',
      ),
    ),
  }),
  'One line of NDJSON.',
)

export const HostSchema = v.strictObject({
  id: v.string(),
  name: v.string(),
  member: describedString("The id of the host's node."),
  state: v.picklist(['up', 'starting', 'degraded', 'drained', 'missing', 'gone']),
  left: v.optional(
    described(v.boolean(), 'It is missing or gone because it has run `serfnode leave`.'),
  ),
  drained: v.optional(described(v.boolean(), 'It is drained, although `state` is another.')),
  disk_warnings: v.optional(described(v.array(v.string()), 'Its warnings about disks.')),
  unreached: v.optional(v.array(describedString('The id of a live host that it cannot reach.'))),
  labels: v.record(v.string(), v.string()),
  capabilities: v.optional(
    v.array(describedString('A feature of Compose files that older hosts lack.')),
  ),
  replicas: CountSchema,
  warnings: v.array(v.string()),
  fetching: v.array(describedString('An image that the host is fetching.')),
})

const PendingVersionSchema = v.strictObject({
  image: v.string(),
  version: v.string(),
  release: v.optional(CountSchema),
  waiting_for: v.optional(v.array(describedString('A dependency that is not met.'))),
})

export const ReplicaSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  number: CountSchema,
  ready: v.boolean(),
  moving: v.boolean(),
  host: v.optional(describedString('The id of its host.')),
  only: v.optional(describedString('For a global service: the id of the host that it belongs to.')),
  why: v.optional(describedString('The scheduling rule that chose the host.')),
  since: v.optional(TimestampSchema),
  stuck: v.optional(describedString('Why it cannot be scheduled, or cannot leave its host.')),
  unfit: v.record(v.string(), describedString('Why the host with this id cannot run it.')),
  status: v.optional(TaskStatusSchema),
  image: v.optional(describedString('The image that it runs, or will run first.')),
  version: v.optional(describedString('The version that it runs, or will run first.')),
  release: v.optional(described(CountSchema, 'The release of that version.')),
  pending: v.optional(described(PendingVersionSchema, 'The version that it is to be updated to.')),
  predecessor: v.optional(
    described(
      v.strictObject({ host: v.string(), status: TaskStatusSchema }),
      'During an update or a move: the container that does its work until the one in `status` is ready.',
    ),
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

export const HostsSchema = v.strictObject({
  index: IndexSchema,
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
          host: describedString('The id of its host.'),
          state: described(
            v.picklist(['used', 'unused', 'lost', 'restored']),
            'Replicas wait for a volume that is `lost`, and for a `restored` one until the next `up`.',
          ),
          project: v.string(),
          service: describedString('The service that mounted it first.'),
          number: v.optional(described(CountSchema, 'For an anonymous volume: its replica.')),
        }),
      ),
      'The volumes that replicas have mounted.',
    ),
  ),
  jobs: v.optional(v.array(JobSchema)),
  autoscalers: v.optional(v.array(AutoscalerSchema)),
  custody: v.optional(described(CustodySchema, 'Moves and standby copies of volumes.')),
  problems: v.optional(v.array(ClusterProblemSchema)),
  notices: v.array(v.strictObject({ text: v.string(), time: TimestampSchema })),
})

export const ServiceFilesSchema = v.strictObject({
  version: describedString('The version of the service, which stays the same.'),
  files: described(
    v.array(
      v.strictObject({
        path: v.string(),
        uid: CountSchema,
        gid: CountSchema,
        mode: CountSchema,
        is_changed: v.boolean(),
      }),
    ),
    'Those of the given files that the service has.',
  ),
})

export const KvSchema = v.strictObject({
  index: IndexSchema,
  items: v.array(
    v.strictObject({
      key: v.string(),
      value: v.string(),
      epoch: CountSchema,
      by: describedString('The node that wrote the value.'),
    }),
  ),
})
