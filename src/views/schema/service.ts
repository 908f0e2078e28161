// An item of `GET /v1/projects`.

import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { StepsSchema } from './problem.ts'
import { releaseReferenceEntries } from './release.ts'

export const MountSchema = v.strictObject({
  source: describedString('The absolute path on the hosts.'),
  target: v.string(),
  path: v.optional(describedString('Such as `./data`, if the Compose file has a relative path.')),
  hosts: v.array(describedString('The id of a host on which it mounts `source` itself.')),
  copy: v.optional(describedString('The hash of the content that it mounts on other hosts.')),
  is_data: v.optional(described(v.boolean(), 'A service of the project writes there.')),
  is_writable: v.optional(described(v.boolean(), 'This service may write there.')),
})

export const ProjectServiceSchema = v.strictObject({
  project: v.string(),
  name: v.string(),
  image: v.string(),
  version: describedString('Changes when the containers have to be recreated.'),
  ...releaseReferenceEntries,
  previous: v.optional(
    described(
      v.strictObject({
        image: v.string(),
        version: v.string(),
        ...releaseReferenceEntries,
        in_place: v.boolean(),
        differs: v.array(v.string()),
      }),
      'The version that a rollback returns to.',
    ),
  ),
  /**
   * `updating`: some replicas are not in the desired version yet. `stopped`: manually. `failed`: it
   * makes no progress without help.
   */
  state: v.picklist(['ready', 'starting', 'updating', 'stopping', 'stopped', 'failed']),
  wanted: described(CountSchema, 'The desired number of replicas.'),
  ready: described(CountSchema, 'The number of replicas that receive connections.'),
  in_place: v.optional(described(v.boolean(), 'A replica stops before its replacement starts.')),
  members_needed: v.optional(described(CountSchema, 'With `members`: how many must be ready.')),
  copies_of: v.optional(
    describedString('The replicated volume whose copies it keeps. `ready` counts the whole ones.'),
  ),
  has_primary: v.optional(described(v.boolean(), 'With `primary`: a replica passes that check.')),
  warning: v.optional(describedString('The header `Serfnode-Warning` that its primary sends.')),
  trouble: v.optional(
    described(
      v.strictObject({
        version: v.string(),
        ...releaseReferenceEntries,
        reason: v.string(),
        code: v.optional(
          describedString('The kind of `reason`, such as `dependency`. More may be added.'),
        ),
        lines: v.array(v.string()),
        steps: StepsSchema,
      }),
      'Why the service failed, or why its last update was rolled back.',
    ),
  ),
  /** `trouble` is about another version if the rollback has failed too. */
  rolled_back_from: v.optional(described(v.string(), 'The version whose update failed.')),
  rollback: v.optional(
    described(
      v.picklist(['queued', 'running', 'done']),
      "How far a user's rollback has come. Absent after a failure or an `up`.",
    ),
  ),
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
      'Its Compose networks. Absent on the network that services deployed by older versions of Serfnode share.',
    ),
  ),
  mounts: v.optional(described(v.array(MountSchema), 'Its bind mounts.')),
  needs: v.array(describedString('A service that this one depends on.')),
  restarts_with: v.optional(v.array(describedString('A dependency with `restart: true`.'))),
  skips: v.optional(
    described(
      v.array(v.strictObject({ service: v.string(), reason: v.string(), steps: StepsSchema })),
      'The dependencies that it starts without: absent ones, and optional ones that have failed.',
    ),
  ),
  unchecked: v.optional(
    v.array(describedString('A dependency that meets `service_healthy` without a health check.')),
  ),
  awaited_routers: v.optional(
    v.array(describedString('A host whose router is late to drop an old container.')),
  ),
  misplaced: v.optional(
    v.array(describedString('Why replicas run on a host that the Compose file rules out.')),
  ),
  run: v.optional(describedString('For a job: the id of its current run.')),
  /** `wanted` is 0 while it is suspended. */
  schedule: v.optional(describedString('For a scheduled job: its cron expression and time zone.')),
  replicas: v.array(
    v.strictObject({
      ...TaskStatusSchema.entries,
      version: v.optional(describedString("The version of the replica's newest container.")),
      restart_due: v.optional(
        described(
          v.boolean(),
          '`up` has replaced a dependency with `restart: true`, and has yet to restart it.',
        ),
      ),
    }),
  ),
})
